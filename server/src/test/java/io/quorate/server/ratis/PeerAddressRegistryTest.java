package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.server.raft.PeerAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PeerAddressRegistryTest {
  private final PeerAddressRegistry registry = new PeerAddressRegistry(List.of(at("old"), other()));

  private static PeerAddress at(String host) {
    return new PeerAddress("a", "n1", host + ":0", host + ":1", host + ":2");
  }

  private static PeerAddress other() {
    return new PeerAddress("b", "n2", "b:0", "b:1", "b:2");
  }

  private void assertAddress(PeerAddress first) {
    assertEquals(Map.of("a", first, "b", other()), registry.peers());
  }

  @Test
  void prefersAnAnnouncedAddressUntilTheRegistryCatchesUp() {
    registry.onAnnouncement(at("new"));
    assertAddress(at("new"));
    // The first member list comes from an outdated state, so it must not override the announced
    // address.
    registry.update(List.of(at("old"), other()));
    assertAddress(at("new"));
    registry.update(List.of(at("new"), other()));
    assertAddress(at("new"));
  }

  @Test
  void laterRegistryChangeOverridesAnAnnouncedAddress() {
    registry.update(List.of(at("old"), other()));
    registry.onAnnouncement(at("new"));
    registry.update(List.of(at("newer"), other()));
    assertAddress(at("newer"));
  }

  @Test
  void ignoresUnknownPeersAndUnchangedAddresses() {
    Map<String, PeerAddress> before = registry.peers();
    registry.onAnnouncement(new PeerAddress("c", "n3", "c:0", "c:1", "c:2"));
    registry.onAnnouncement(at("old"));
    assertSame(before, registry.peers());
  }
}
