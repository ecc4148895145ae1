package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.server.cluster.stall.DiskStallHistory;
import io.quorate.server.raft.Leadership;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.storage.disk.DiskHealth;
import io.quorate.server.storage.disk.DiskWatchdog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fences this node while its disk does not accept writes. The node gives up leadership and notifies
 * its peers, and it rejoins when the disk recovers. Messages are logged last, because the log file
 * may be on the same disk.
 */
public record SelfFencing(
    RatisGroup replicator, DiskStallHistory stalls, StepDownAnnouncer publisher)
    implements DiskWatchdog.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(SelfFencing.class);

  @Override
  public void onChange(DiskHealth health, String reason, long sinceNanos) {
    switch (health) {
      case HEALTHY -> {
        stalls.ended(sinceNanos);
        replicator.unfence();
        LOG.warn("the disk accepts writes again: {}", reason);
      }
      case STALLED, FAILING -> {
        stalls.began(sinceNanos);
        replicator.fence(reason);
        resign(replicator, publisher, "disk_stalled", reason);
        LOG.warn(
            "the disk does not accept writes; this node cannot be the leader until it recovers: {}",
            reason);
      }
    }
  }

  /**
   * Announces that this leader resigns without a successor, so that the other members start an
   * election immediately. Does nothing on a follower.
   */
  public static void resign(
      RatisGroup replicator, StepDownAnnouncer publisher, String trigger, String reason) {
    Leadership leadership = replicator.leadership();
    if (leadership.isLeader()) {
      publisher.announce(
          LeadershipIntent.newBuilder()
              .setNodeId(replicator.self())
              .setTerm(leadership.term())
              .setTrigger(trigger)
              .setReason(reason)
              .build());
    }
  }
}
