package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.LoopDisk.FileSystem;
import org.junit.jupiter.api.Test;

/** One case of {@link PowerCutIT}, on the file system that loses renames most readily. */
class BtrfsPowerCutIT {
  @Test
  void allNodesRestartAfterAPowerCutThatFollowsAnElection() throws Exception {
    PowerCuts.run(Cluster.named("power-cut-btrfs"), FileSystem.BTRFS, 1, PowerCuts.Event.ELECTION);
  }
}
