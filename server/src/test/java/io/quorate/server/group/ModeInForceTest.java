package io.quorate.server.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.consensus.GroupSpec;
import io.quorate.server.consensus.Lineage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that is configured as sync, in an epoch that began in mode async. */
class ModeInForceTest {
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
    var lineage = new Lineage("second", List.of(), founding, List.of(), false, recorded);
    var epoch = GroupSpec.of(new GroupSpec("group", 2, List.of(), lineage).toProto());
    return ModeInForce.elected(NodeConfig.load(null, Map.of(), settings).replication(), epoch)
        .word();
  }
}
