package io.quorate.server.cluster.membership;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.peer.DiscoveryClient;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Gives the leader's view of its peers: whether each one is responsive, caught up, or permanently
 * gone. Thread-safe.
 */
public final class PeerHealth {
  /**
   * The maximum number of entries by which a caught-up peer may trail the commit index. Replicating
   * this many takes well under a second.
   */
  public static final long CAUGHT_UP_ENTRIES = 1000;

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final DiscoveryClient client;
  private final PeerStatusClient probe;
  private final Supplier<Identity> self;

  private final Duration replaceAfter;

  /**
   * The {@link System#nanoTime} at which this leader first noticed that a member had never
   * responded to it, keyed by peer ID.
   */
  private final Map<String, Long> unresponsiveSince = new ConcurrentHashMap<>();

  /**
   * Creates a view of the peers' health.
   *
   * @param replaceAfter how long a member must be unresponsive before a new node with the same name
   *     may replace it
   */
  public PeerHealth(
      Replicator replicator,
      DiscoveryClient client,
      PeerStatusClient probe,
      Supplier<Identity> self,
      Duration replaceAfter) {
    this.replicator = replicator;
    this.client = client;
    this.probe = probe;
    this.self = self;
    this.replaceAfter = replaceAfter;
    replicator.onLeadershipChange(unresponsiveSince::clear);
  }

  String cluster() {
    return self.get().getCluster();
  }

  /**
   * Returns whether the peer has responded to the leader within the last second, or within a longer
   * window if heartbeats are less frequent. Always true for the leader itself.
   */
  public boolean isResponsive(String id) {
    return id.equals(replicator.self()) || replicator.isResponsive(id);
  }

  /**
   * Returns the number of committed entries that the peer is not known to have stored, or 0 for the
   * leader.
   */
  public long lagEntries(String id) {
    return id.equals(replicator.self())
        ? 0
        : Math.max(0, replicator.commitIndex() - Math.max(-1, replicator.matchIndex(id)));
  }

  /**
   * Returns whether the peer is responsive, is close to the commit index, and has stored the log
   * entry with the current Raft configuration. That entry follows both the peer's admission and
   * this leader's election, so the peer has every write acknowledged before those events. Checking
   * only the lag would accept a peer with no data while the log is short.
   */
  public boolean isCaughtUp(String id) {
    return isResponsive(id)
        && (id.equals(replicator.self())
            // Read the peer's match index before the index of the Raft configuration entry. A
            // concurrent election resets the match index before it changes the configuration
            // index.
            || replicator.matchIndex(id) >= replicator.configurationIndex())
        && lagEntries(id) <= CAUGHT_UP_ENTRIES;
  }

  /**
   * Asks the peer whether it has applied the log entry with the current Raft configuration. The
   * match index alone cannot show this, because the peer may still be installing a snapshot, or may
   * have been wiped after acknowledging the entry. Blocks for up to one second.
   */
  boolean hasApplied(String id) {
    try {
      return probe.fetchStatus(id, RESPONSE_TIMEOUT).join().getAppliedIndex()
          >= replicator.configurationIndex();
    } catch (CompletionException | CancellationException e) {
      return false;
    }
  }

  /** Returns those of the given peers that have recently responded to the leader. */
  public Set<String> responsivePeers(Iterable<String> ids) {
    Set<String> found = new HashSet<>();
    for (String id : ids) {
      if (isResponsive(id)) {
        found.add(id);
      }
    }
    return found;
  }

  /**
   * Returns the reason why a new node with the same name may not replace this peer, or empty if the
   * peer is permanently gone. Blocks for up to one second.
   *
   * <p>A different ID responding at the peer's address proves that the peer is gone, however recent
   * its last append response, because each data directory has only one process. A lack of response
   * counts only after the replacement timeout, because a restarting node is also unresponsive.
   */
  public Optional<String> replacementBlocker(PeerAddress peer) {
    Optional<HelloReply> reply = hello(peer.grpc());
    if (reply.isPresent()) {
      return reply.get().getSelf().getNodeId().equals(peer.id())
          ? Optional.of(
              "%s is already running at %s with ID %s; stop it, or give the new node another name"
                  .formatted(peer.name(), peer.grpc(), peer.id()))
          : Optional.empty();
    }
    Duration unresponsiveFor = unresponsiveFor(peer.id());
    return unresponsiveFor.compareTo(replaceAfter) >= 0
        ? Optional.empty()
        : Optional.of(
            "%s (at %s, ID %s) has been unresponsive for %d s and may come back; it can be replaced after %d s (membership.replace_after), or immediately after `quorate node remove %s`"
                .formatted(
                    peer.name(),
                    peer.grpc(),
                    peer.id(),
                    unresponsiveFor.toSeconds(),
                    replaceAfter.toSeconds(),
                    peer.id()));
  }

  /**
   * Returns whether the peer's data directory was wiped, as shown by a node with the same name but
   * a new ID responding at the peer's address. A node with a different name proves nothing, because
   * the peer may have moved. Blocks for up to one second.
   */
  boolean isWiped(PeerAddress peer) {
    boolean nameUnknown = peer.name().equals(peer.id());
    return hello(peer.grpc())
        .map(HelloReply::getSelf)
        .filter(other -> !other.getNodeId().equals(peer.id()))
        .filter(other -> nameUnknown || other.getName().equals(peer.name()))
        .isPresent();
  }

  /**
   * Returns how long the peer has been unresponsive, not counting the time before this node became
   * the leader.
   */
  private Duration unresponsiveFor(String id) {
    long now = System.nanoTime();
    return replicator
        .sinceLastReply(id)
        .orElseGet(() -> Duration.ofNanos(now - unresponsiveSince.computeIfAbsent(id, key -> now)));
  }

  /**
   * Sends a Hello (discovery) request to the address. Returns empty if no response arrives within
   * one second.
   */
  public Optional<HelloReply> hello(String address) {
    return sendHello(address, false);
  }

  /**
   * Sends a discovery request like {@link #hello}. If the receiver belongs to no cluster yet, the
   * request also invites it to join this one.
   */
  Optional<HelloReply> invite(String address) {
    return sendHello(address, true);
  }

  private Optional<HelloReply> sendHello(String address, boolean invites) {
    if (address.isEmpty()) {
      return Optional.empty();
    }
    HelloRequest request =
        HelloRequest.newBuilder().setFrom(self.get()).setInvites(invites).build();
    try {
      return Optional.of(client.hello(address, request, RESPONSE_TIMEOUT).join());
    } catch (CompletionException | CancellationException e) {
      return Optional.empty();
    }
  }

  /**
   * Announces this node's identity and addresses to the nodes at the given addresses. Blocks for up
   * to one second.
   */
  void announceSelf(Stream<String> addresses) {
    Identity me = self.get();
    HelloRequest request = HelloRequest.newBuilder().setFrom(me).build();
    CompletableFuture<?>[] replies =
        addresses
            .distinct()
            .filter(address -> !address.isEmpty() && !address.equals(me.getGrpc()))
            .map(address ->
                client.hello(address, request, RESPONSE_TIMEOUT).handle((reply, e) -> e == null))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(replies).join();
  }
}
