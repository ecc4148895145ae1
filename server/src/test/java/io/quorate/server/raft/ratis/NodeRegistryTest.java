package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.server.raft.PeerAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeRegistryTest {
  private final NodeRegistry registry = new NodeRegistry(List.of(at("old"), other()));

  private static PeerAddress at(String host) {
    return new PeerAddress("a", "n1", host + ":0", host + ":1", host + ":2");
  }

  private static PeerAddress other() {
    return new PeerAddress("b", "n2", "b:0", "b:1", "b:2");
  }

  private void knows(PeerAddress first) {
    assertEquals(Map.of("a", first, "b", other()), registry.peers());
  }

  @Test
  void aNodeThatMovedIsBelievedBeforeTheRegistryKnows() {
    registry.told(at("new"));
    knows(at("new"));
    registry.update(List.of(at("old"), other())); // read for the first time, from an old state
    knows(at("new"));
    registry.update(List.of(at("new"), other()));
    knows(at("new"));
  }

  @Test
  void aLaterEntryOfTheRegistryCountsMoreThanWhatWasTold() {
    registry.update(List.of(at("old"), other()));
    registry.told(at("new"));
    registry.update(List.of(at("newer"), other()));
    knows(at("newer"));
  }

  @Test
  void strangersAreIgnoredAndNothingNewIsTheSameMap() {
    Map<String, PeerAddress> before = registry.peers();
    registry.told(new PeerAddress("c", "n3", "c:0", "c:1", "c:2"));
    registry.told(at("old"));
    assertSame(before, registry.peers());
  }
}
