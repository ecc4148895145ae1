package io.quorate.server.cluster.membership;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.server.cluster.LogEntryVersions;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the members for the newest log entry version that they support, until all of them support
 * the current version. Used only by the membership reconciler thread.
 */
final class LogFormatNegotiator {
  private static final Logger LOG = LoggerFactory.getLogger(LogFormatNegotiator.class);

  private final Replicator replicator;
  private final PeerHealth health;
  private final LogEntryVersions versions;
  private final LogMessageDeduplicator logDeduplicator = new LogMessageDeduplicator();

  LogFormatNegotiator(Replicator replicator, PeerHealth health, LogEntryVersions versions) {
    this.replicator = replicator;
    this.health = health;
    this.versions = versions;
  }

  /**
   * Returns the log entry format version that is in use, which every member must therefore support.
   */
  int requiredVersion() {
    return versions.usable();
  }

  /**
   * Discards the log entry format version that was negotiated with the members. Called periodically
   * while this node is not the leader.
   */
  void reset() {
    versions.reset();
    logDeduplicator.clear();
  }

  /**
   * Asks the members which log entry format versions they support, and updates the version that the
   * leader may write. Called periodically on the leader. Blocks for up to one second per member.
   */
  void poll() {
    if (versions.usable() >= versions.latest()) {
      return;
    }
    int minVersion = versions.latest();
    for (PeerAddress peer : replicator.membership().peers()) {
      if (peer.id().equals(replicator.self())) {
        continue;
      }
      // Do not start using a newer log entry format while a member is unresponsive, because that
      // member may come back running an older Quorate release.
      Optional<HelloReply> response =
          health.isResponsive(peer.id()) ? health.hello(peer.grpc()) : Optional.empty();
      if (response.filter(reply -> reply.getSelf().getNodeId().equals(peer.id())).isEmpty()) {
        logOnce(peer, peer.name() + " has not reported which log entry version it supports");
        return;
      }
      int supported = response.get().getSelf().getEntryVersion();
      if (supported < versions.latest()) {
        logOnce(peer, peer.name() + " supports only up to version " + supported);
      }
      minVersion = Math.min(minVersion, supported);
    }
    versions.setCommonVersion(minVersion);
    if (minVersion == versions.latest()) {
      LOG.info("using log entry version {}, which all members support", minVersion);
    }
  }

  private void logOnce(PeerAddress peer, String reason) {
    if (logDeduplicator.shouldLog(peer.id(), reason)) {
      LOG.info(
          "using log entry version {} instead of {}: {}",
          requiredVersion(),
          versions.latest(),
          reason);
    }
  }
}
