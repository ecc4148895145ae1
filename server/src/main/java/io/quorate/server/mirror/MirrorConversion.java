package io.quorate.server.mirror;

import io.quorate.command.TermIndex;
import io.quorate.engine.ClusterStateReset;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.server.backup.ClusterOrigin;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import io.quorate.store.Checkpoint;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Converts the data directory of a mirror into that of the only voter of a new cluster.
 *
 * <ol>
 *   <li>{@link #prepare} builds the new cluster's state in {@code mirror/promotion}, mostly from
 *       hard links. The mirror keeps running, and is unaffected if this step fails.
 *   <li>Writing the {@link MirrorPromotionFile} commits the promotion.
 *   <li>{@link #finish} creates the group, moves the state into it and deletes {@code mirror}. It
 *       runs before every start as a member, so that it is repeated after a crash.
 * </ol>
 */
final class MirrorConversion {
  private MirrorConversion() {}

  /**
   * Builds the initial state of the new cluster.
   *
   * @return the position of the last entry that the state includes
   */
  static TermIndex prepare(Engine engine, String sourceGroupId, GroupDirectory mirror)
      throws IOException {
    discard(mirror);
    GroupDirectory staged = staged(mirror);
    DurableFiles.createDirectories(staged.root());
    Checkpoint copy = engine.checkpoint(staged.root().resolve("copy"));
    Checkpoint initial =
        ClusterStateReset.begin(
            copy.directory(),
            staged.root().resolve("initial"),
            (history, origin) -> ClusterOrigin.ofPromotion(sourceGroupId, history, origin));
    staged.install(initial);
    return copy.applied();
  }

  /** Deletes the files of a promotion that was not committed. */
  static void discard(GroupDirectory mirror) throws IOException {
    DurableFiles.deleteTree(staged(mirror).root());
  }

  /** Completes a committed promotion. Does nothing if there is none, or if it is complete. */
  static void finish(NodeConfig config) throws IOException {
    Path root = config.dataDir();
    Optional<PromoteMirrorReply> promotion = MirrorPromotionFile.read(root);
    if (promotion.isEmpty() || Files.notExists(DataDirectory.mirrorDirectory(root).root())) {
      return;
    }
    try (var directory = DataDirectory.open(root, config.cluster(), config.nodeName())) {
      String groupId = promotion.get().getGroupId();
      if (directory.enteredGroup().isEmpty()) {
        NodeProfile profile = NodeProfile.of(config, config.get(NodeSettings.ROLE), "");
        var self = GroupSpec.Member.of(profile.address(directory.nodeId()), true);
        directory.recordInitialMembers(List.of(profile.name()));
        directory.enter(profile.newGroup(groupId, List.of(self)));
      }
      GroupDirectory mirror = directory.mirrorDirectory();
      GroupDirectory staged = staged(mirror);
      GroupDirectory group = directory.groupDirectory(groupId);
      DurableFiles.moveIfPresent(staged.state(), group.state());
      DurableFiles.moveIfPresent(staged.installedSnapshot(), group.installedSnapshot());
      DurableFiles.deleteTree(mirror.root());
    }
  }

  private static GroupDirectory staged(GroupDirectory mirror) {
    return new GroupDirectory(mirror.root().resolve("promotion"));
  }
}
