package io.quorate.server.raft.ratis.workaround;

import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.grpc.server.PeerConnections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Ratis' connections to the other members usable: they lead to where the membership says that
 * a member is, whatever address Ratis heard first, and gRPC's back-off stays out of elections.
 * Ratis asks for votes on a channel that fails at once while it backs off (1 s at first, up to 120
 * s) after its peer was down, so that for seconds after a restart nobody can win an election with
 * that peer's vote. Ratis itself resets the back-off only in a leader's appender, after an error;
 * this does for every peer: now and then, and often while no leader is heard.
 *
 * <p>RATIS-1072 gave it to the appenders only. Held by {@code MovedNodesIT}.
 */
public final class PeerChannels {
  private static final Logger LOG = LoggerFactory.getLogger(PeerChannels.class);
  private static final Duration URGENT = Duration.ofMillis(20);

  /** A peer that came back is reachable again after this long at the latest. */
  private static final Duration CALM = Duration.ofMillis(500);

  private final Replicator replicator;
  private final PeerConnections connections;
  private final Duration late;

  private long lastNanos;

  public PeerChannels(Replicator replicator, PeerConnections connections) {
    this.replicator = replicator;
    this.connections = connections;
    this.late = replicator.minElectionTimeout().dividedBy(2);
  }

  /** Called every few milliseconds, always by the same thread. */
  public void look(long nowNanos) {
    Leadership now = replicator.leadership();
    boolean leaderless = !now.leads() && (now.leader().isEmpty() || leaderIsLate());
    if (nowNanos - lastNanos >= (leaderless ? URGENT : CALM).toNanos()) {
      lastNanos = nowNanos;
      for (PeerAddress peer : replicator.membership().peers()) {
        if (!peer.id().equals(replicator.self())) {
          look(peer);
        }
      }
    }
  }

  private boolean leaderIsLate() {
    return replicator.sinceLeaderHeard().filter(since -> since.compareTo(late) > 0).isPresent();
  }

  private void look(PeerAddress peer) {
    if (connections.moveTo(peer.id(), peer.raft())) {
      LOG.info("{} is dialled at {} from now on", peer.name(), peer.raft());
    }
    reset(peer.id());
  }

  /** The next call to that peer dials at once. */
  public void reset(String peer) {
    try {
      connections.resetBackoff(peer);
    } catch (IOException e) {
      LOG.debug("no channel to {} yet: {}", peer, e.getMessage());
    }
  }
}
