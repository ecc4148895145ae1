package io.quorate.chaos.fault;

import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.QuorateException;
import java.time.Duration;

/** A fault that is injected into a cluster and healed within a single call. */
@FunctionalInterface
public interface Fault {
  void injectAndHeal(Cluster cluster) throws Exception;

  /** Returns a fault that kills the leader and restarts it once another node is the leader. */
  static Fault killedLeader() {
    return cluster -> {
      var victim = cluster.leader();
      victim.kill();
      cluster.awaitOtherLeader(victim);
      victim.start();
      cluster.awaitAllServing();
    };
  }

  /** Returns a fault that pauses the leader's process for {@code period} and then resumes it. */
  static Fault pausedLeader(Duration period) {
    return cluster -> {
      var victim = cluster.leader();
      victim.pause();
      try {
        Thread.sleep(period.toMillis());
      } finally {
        victim.resume();
      }
    };
  }

  /**
   * Returns a fault that asks the leader to transfer leadership to the best candidate. A failed
   * transfer is logged and ignored.
   */
  static Fault stepDown() {
    return cluster -> {
      try {
        cluster.client().admin().stepDown();
      } catch (QuorateException e) {
        TestLog.line("step-down: %s", String.valueOf(e.getMessage()));
      }
    };
  }
}
