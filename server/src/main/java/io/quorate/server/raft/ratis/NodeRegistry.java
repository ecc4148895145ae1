package io.quorate.server.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.raft.PeerAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Names and addresses by peer id: what a node has told this one of itself, else what the replicated
 * registry says, and until that is known what the group was formed or joined with. A node that
 * moved tells everybody, because without a leader the registry cannot. Thread-safe.
 */
public final class NodeRegistry {
  private final Map<String, PeerAddress> initial;

  @GuardedBy("this")
  private Map<String, PeerAddress> registered = Map.of();

  @GuardedBy("this")
  private final Map<String, PeerAddress> told = new HashMap<>();

  private volatile Map<String, PeerAddress> peers;

  public NodeRegistry(List<PeerAddress> initial) {
    this.initial = byId(initial);
    this.peers = this.initial;
  }

  private static Map<String, PeerAddress> byId(List<PeerAddress> peers) {
    return peers.stream()
        .collect(Collectors.toUnmodifiableMap(PeerAddress::id, Function.identity()));
  }

  /** The same map until something changes. */
  public Map<String, PeerAddress> peers() {
    return peers;
  }

  /** Replaces what is known of the registry's content. What changed there is newer than talk. */
  public synchronized void update(List<PeerAddress> content) {
    Map<String, PeerAddress> before = registered;
    Map<String, PeerAddress> now = byId(content);
    registered = now;
    told.keySet()
        .removeIf(id -> before.containsKey(id) && !Objects.equals(before.get(id), now.get(id)));
    merge();
  }

  /** This peer says so of itself, now; ignored unless the peer is known. */
  public synchronized void told(PeerAddress peer) {
    if (peers.containsKey(peer.id())) {
      told.put(peer.id(), peer);
      merge();
    }
  }

  @GuardedBy("this")
  private void merge() {
    Map<String, PeerAddress> merged = new HashMap<>(initial);
    merged.putAll(registered);
    merged.putAll(told);
    if (!merged.equals(peers)) {
      peers = Map.copyOf(merged);
    }
  }
}
