package io.quorate.chaos;

import io.quorate.chaos.PowerCuts.Event;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.LoopDisk.FileSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates a power cut on all nodes right after an election, a restart, a log segment rollover, or
 * a promotion. The nodes must restart without operator intervention and must not lose any
 * acknowledged write. {@code -Dquorate.rounds} sets the number of runs for each event.
 */
class PowerCutIT {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", 3);

  /** The short form. An election replaces the file with the vote, and renames a log segment. */
  @ParameterizedTest
  @EnumSource
  void losesNoAcknowledgedWriteAfterAnElection(FileSystem type) throws Exception {
    PowerCuts.run(Cluster.named("power-cut"), type, 1, Event.ELECTION);
  }

  @ParameterizedTest
  @EnumSource
  @Tag(Tier.STORAGE)
  void losesNoAcknowledgedWriteAfterAnyEvent(FileSystem type) throws Exception {
    PowerCuts.run(
        Cluster.named("power-cut-consensus"),
        type,
        ROUNDS,
        Event.ELECTION,
        Event.RESTART,
        Event.SEGMENT_ROLL);
    PowerCuts.run(
        Cluster.named("power-cut-primary").primary("semi-sync"), type, ROUNDS, Event.PROMOTION);
  }
}
