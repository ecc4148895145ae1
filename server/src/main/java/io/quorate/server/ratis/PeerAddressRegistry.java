package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.raft.PeerAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Maps peer IDs to node names and addresses. There are three sources, in order of precedence: an
 * address that a peer has announced directly, the node registry that is replicated through the log,
 * and the initial member list. Direct announcements are needed when a node's address changes,
 * because the replicated registry cannot be updated without a leader. Thread-safe.
 */
public final class PeerAddressRegistry {
  private final Map<String, PeerAddress> initial;

  @GuardedBy("this")
  private Map<String, PeerAddress> registered = Map.of();

  @GuardedBy("this")
  private final Map<String, PeerAddress> announced = new HashMap<>();

  private volatile Map<String, PeerAddress> peers;

  public PeerAddressRegistry(List<PeerAddress> initial) {
    this.initial = byId(initial);
    this.peers = this.initial;
  }

  private static Map<String, PeerAddress> byId(List<PeerAddress> peers) {
    return peers.stream()
        .collect(Collectors.toUnmodifiableMap(PeerAddress::id, Function.identity()));
  }

  /** Returns the known peers by ID. The same map instance is returned until an entry changes. */
  public Map<String, PeerAddress> peers() {
    return peers;
  }

  /**
   * Replaces the local copy of the node addresses that are replicated through the Raft log. If a
   * peer's replicated address has changed, it overrides any address that the peer announced
   * directly before.
   */
  public synchronized void update(List<PeerAddress> content) {
    Map<String, PeerAddress> before = registered;
    Map<String, PeerAddress> updated = byId(content);
    registered = updated;
    announced
        .keySet()
        .removeIf(id -> before.containsKey(id) && !Objects.equals(before.get(id), updated.get(id)));
    merge();
  }

  /** Records the address that a peer has just announced for itself. Unknown peers are ignored. */
  public synchronized void onAnnouncement(PeerAddress peer) {
    if (peers.containsKey(peer.id())) {
      announced.put(peer.id(), peer);
      merge();
    }
  }

  @GuardedBy("this")
  private void merge() {
    Map<String, PeerAddress> merged = new HashMap<>(initial);
    merged.putAll(registered);
    merged.putAll(announced);
    if (!merged.equals(peers)) {
      peers = Map.copyOf(merged);
    }
  }
}
