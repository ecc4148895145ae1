package io.quorate.server.replication.primary;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that is configured as sync, in an epoch that began in mode async. */
class EffectiveModeTest {
  @TempDir private Path directory;

  @Test
  void theConfigurationDecidesInAnEpochOfAnOlderVersion() {
    assertEquals("sync", modeInForce(false));
  }

  @Test
  void aRecordedModeOverridesTheConfiguration() {
    assertEquals("async", modeInForce(true));
  }

  private String modeInForce(boolean recorded) {
    var settings =
        Map.of(
            "node.name", "a",
            "node.data_dir", directory.toString(),
            "replication.mode", "sync",
            "replication.role", "primary");
    var founding = ReplicaSet.electing("a", Set.of("a", "b", "c"), false, 2).inMode("async", 1);
    var lineage = new EpochHistory("second", List.of(), founding, List.of(), false, recorded);
    var epoch = GroupSpec.of(new GroupSpec("group", 2, List.of(), lineage).toProto());
    return EffectiveMode.elected(NodeConfig.load(null, Map.of(), settings).replication(), epoch)
        .word();
  }
}
