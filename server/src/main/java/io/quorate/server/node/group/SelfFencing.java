package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.server.cluster.election.IntentPublisher;
import io.quorate.server.cluster.stall.DiskStalls;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.ratis.RatisGroup;
import io.quorate.server.storage.disk.DiskHealth;
import io.quorate.server.storage.disk.DiskWatchdog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this node does when its disk takes no writes: it leads no more, tells the others so, and is
 * back when the disk is. Logs last, because the log may be on the same disk.
 */
record SelfFencing(RatisGroup replicator, DiskStalls stalls, IntentPublisher announcer)
    implements DiskWatchdog.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(SelfFencing.class);

  @Override
  public void changed(DiskHealth health, String reason, long sinceNanos) {
    switch (health) {
      case HEALTHY -> {
        stalls.ended(sinceNanos);
        replicator.unfence();
        LOG.warn("the disk takes writes again: {}", reason);
      }
      case STALLED, FAILING -> {
        stalls.began(sinceNanos);
        replicator.fence(reason);
        resign(replicator, announcer, "disk_stalled", reason);
        LOG.warn("the disk takes no writes, and this node leads no more until it does: {}", reason);
      }
    }
  }

  /** With no target: the others elect at once. */
  static void resign(
      RatisGroup replicator, IntentPublisher announcer, String trigger, String reason) {
    Leadership now = replicator.leadership();
    if (now.leads()) {
      announcer.announce(
          LeadershipIntent.newBuilder()
              .setNodeId(replicator.self())
              .setTerm(now.term())
              .setTrigger(trigger)
              .setReason(reason)
              .build());
    }
  }
}
