package io.quorate.server.ratis.workaround;

import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.grpc.server.PeerConnections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Ratis' gRPC channels to the other members usable. It points each channel at the member's
 * current address instead of the first one that Ratis saw, and keeps gRPC's reconnect backoff from
 * delaying elections.
 *
 * <p>After a peer was down, its channel fails immediately while it backs off (from 1 s up to 120
 * s), so for several seconds after the peer restarts no candidate can obtain its vote. Ratis resets
 * the backoff only in the leader's log appender, after an error (RATIS-1072). This class resets it
 * for every peer periodically, and more often while there is no responsive leader. Tested by {@code
 * MovedNodesIT}.
 */
public final class PeerChannels {
  private static final Logger LOG = LoggerFactory.getLogger(PeerChannels.class);
  private static final Duration LEADERLESS_INTERVAL = Duration.ofMillis(20);

  /**
   * How often the gRPC reconnect backoff is reset while there is a leader. A restarted peer becomes
   * reachable within this time.
   */
  private static final Duration NORMAL_INTERVAL = Duration.ofMillis(500);

  private final PeerConnections connections;
  private final Duration leaderOverdueAfter;

  private long lastResetNanos;
  private long lastFullResetNanos;
  private String lastLeader = "";

  public PeerChannels(PeerConnections connections, Duration minElectionTimeout) {
    this.connections = connections;
    this.leaderOverdueAfter = minElectionTimeout.dividedBy(2);
  }

  /**
   * Updates the peers' addresses and resets their gRPC reconnect backoff if that is due. Called
   * periodically, always from the same thread.
   */
  public void poll(Replicator replicator, long nowNanos) {
    boolean leaderless = isLeaderless(replicator);
    if (!leaderless) {
      lastLeader = replicator.leadership().leader();
    }
    boolean full = nowNanos - lastFullResetNanos >= NORMAL_INTERVAL.toNanos();
    if (full) {
      lastFullResetNanos = nowNanos;
    } else if (!leaderless || nowNanos - lastResetNanos < LEADERLESS_INTERVAL.toNanos()) {
      return;
    }
    lastResetNanos = nowNanos;
    for (PeerAddress peer : replicator.membership().peers()) {
      // Keep attempts to reach the failed leader out of the election, as well as handshakes.
      if (!peer.id().equals(replicator.self()) && (full || !peer.id().equals(lastLeader))) {
        poll(peer);
        if (!leaderless) {
          var _ = connections.connect(peer.id());
        }
      }
    }
  }

  /** Returns whether this node neither is the leader nor has recently heard from one. */
  public boolean isLeaderless(Replicator replicator) {
    Leadership leadership = replicator.leadership();
    return !leadership.isLeader() && (leadership.leader().isEmpty() || isLeaderOverdue(replicator));
  }

  private boolean isLeaderOverdue(Replicator replicator) {
    return replicator
        .sinceLeaderContact()
        .filter(since -> since.compareTo(leaderOverdueAfter) > 0)
        .isPresent();
  }

  private void poll(PeerAddress peer) {
    if (connections.updateAddress(peer.id(), peer.raft())) {
      LOG.info("connecting to {} at its new address {}", peer.name(), peer.raft());
    }
    reset(peer.id());
  }

  /** Resets the reconnect backoff, so that the next call to the peer connects immediately. */
  public void reset(String peer) {
    try {
      connections.resetBackoff(peer);
    } catch (IOException e) {
      LOG.debug("no channel to {} yet: {}", peer, e.getMessage());
    }
  }
}
