package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which replication mode a node enforces when its configuration says sync but the cluster
 * last recorded async.
 */
class EffectiveReplicationModeTest {
  @TempDir private Path directory;

  @Test
  void aRecordedModeOverridesTheConfiguration() {
    assertEquals("async", effectiveMode());
  }

  private String effectiveMode() {
    var settings =
        Map.of(
            "node.name", "a",
            "node.data_dir", directory.toString(),
            "replication.mode", "sync",
            "replication.role", "primary");
    var initialSet = ReplicaSet.ofVoters("a", Set.of("a", "b", "c"), false, 2).withMode("async", 1);
    var history = new EpochHistory("second", List.of(), initialSet, List.of(), false);
    var epoch = GroupSpec.of(new GroupSpec("group", 2, List.of(), history).toProto());
    return EffectiveReplicationMode.of(
            NodeConfig.load(null, Map.of(), settings), epoch, Optional.of(initialSet))
        .name();
  }
}
