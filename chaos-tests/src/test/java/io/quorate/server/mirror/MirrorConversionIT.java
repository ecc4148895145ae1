package io.quorate.server.mirror;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Starts a node on the directories that a crash during a mirror's promotion can leave behind. */
class MirrorConversionIT {
  private static final String SOURCE = UUID.randomUUID().toString();
  private static final String PROMOTED = UUID.randomUUID().toString();
  private static final int INDEX = 50;

  /** The last step that was completed before the crash. */
  enum Step {
    PREPARED,
    COMMITTED,
    LOG_CREATED,
    GROUP_ENTERED,
    STATE_MOVED,
    MIRROR_PARTLY_DELETED
  }

  @RegisterExtension final Clusters clusters = new Clusters();

  @ParameterizedTest
  @EnumSource(Step.class)
  void aCrashLeavesEitherTheMirrorOrTheNewCluster(Step last) throws Exception {
    Cluster cluster =
        clusters.create(Cluster.named("conversion").inProcess().nodes(1).mirror("m1", "n1"));
    ClusterNode node = cluster.node("m1");
    crashAfter(last, node.effectiveConfig());
    node.start();
    node.awaitStarted();
    if (last == Step.PREPARED) {
      cluster.checkSafetyOnly(); // The upstream never starts.
      assertEquals(INDEX, node.server().status().getMirror().getAppliedIndex());
      assertFalse(Files.exists(node.data().resolve("mirror/promotion")));
    } else {
      await()
          .until(node.server()::status, it -> it.getLeaderReady() && it.getAppliedIndex() > INDEX);
      assertTrue(Files.exists(node.data().resolve("groups").resolve(PROMOTED)));
      assertFalse(Files.exists(node.data().resolve("mirror")));
    }
  }

  private static void crashAfter(Step last, NodeConfig config) throws IOException {
    Path root = config.dataDir();
    try (var directory = DataDirectory.open(root, config.cluster(), "m1")) {
      GroupDirectory mirror = directory.mirrorDirectory();
      try (var engine = Engine.open(mirror.state(), StoreOptions.SMALL)) {
        for (int i = 1; i <= INDEX; i++) {
          engine.apply(3, i, new Entry(i, i, List.of(ProposedCommand.of(new Command.Noop()))));
        }
        Path record = mirror.root().resolve("mirror.json");
        MirrorRecord.read(record).withGroupId(SOURCE).write(record);
        assertEquals(INDEX, MirrorConversion.prepare(engine, SOURCE, mirror).index());
      }
      var staged = new GroupDirectory(mirror.root().resolve("promotion"));
      GroupDirectory group = directory.groupDirectory(PROMOTED);
      for (Step step : EnumSet.range(Step.PREPARED, last)) {
        switch (step) {
          case PREPARED -> {}
          case COMMITTED ->
              MirrorPromotionFile.write(
                  root, PromoteMirrorReply.newBuilder().setGroupId(PROMOTED).build());
          case LOG_CREATED -> {
            directory.recordInitialMembers(List.of("m1"));
            DurableFiles.createDirectories(group.log());
          }
          case GROUP_ENTERED -> {
            var address =
                NodeProfile.of(config, config.get(NodeSettings.ROLE), "")
                    .address(directory.nodeId());
            directory.enter(
                new GroupSpec(PROMOTED, 1, List.of(GroupSpec.Member.of(address, true))));
          }
          case STATE_MOVED -> DurableFiles.rename(staged.state(), group.state());
          case MIRROR_PARTLY_DELETED -> {
            DurableFiles.rename(staged.installedSnapshot(), group.installedSnapshot());
            DurableFiles.deleteTree(staged.root());
          }
        }
      }
    }
  }
}
