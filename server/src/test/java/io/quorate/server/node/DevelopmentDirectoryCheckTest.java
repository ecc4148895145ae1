package io.quorate.server.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.server.api.StartupException;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.EpochLogMigration;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DevelopmentDirectoryCheckTest {
  private static final PeerAddress OTHER = new PeerAddress("id2", "n2", "b:1", "b:2", "b:3");

  @TempDir Path directory;

  @Test
  void acceptsAMissingDirectoryWithoutCreatingIt() throws IOException {
    DevelopmentDirectoryCheck.check(directory.resolve("new"), "development");
    assertFalse(Files.exists(directory.resolve("new")));
  }

  @Test
  void acceptsASingleNodeCluster() throws IOException {
    storeConfiguration(enter(group -> group));
    DevelopmentDirectoryCheck.check(directory, "development");
  }

  @Test
  void rejectsASingleNodeOfAnotherCluster() {
    enter(group -> group);
    var e =
        assertThrows(
            StartupException.class, () -> DevelopmentDirectoryCheck.check(directory, "other"));
    assertTrue(String.valueOf(e.getMessage()).contains("with its configuration"), e::toString);
  }

  @Test
  void rejectsAClusterThatHadOtherMembersFromTheStart() {
    enter(group -> group.withLearner(OTHER));
    assertRejected();
  }

  @Test
  void rejectsAClusterThatALearnerJoinedLater() throws IOException {
    storeConfiguration(enter(group -> group).withLearner(OTHER));
    assertRejected();
  }

  private GroupSpec enter(UnaryOperator<GroupSpec> change) {
    try (DataDirectory data = DataDirectory.open(directory, "development", "n1")) {
      var self = new PeerAddress(data.nodeId(), "n1", "a:1", "a:2", "a:3");
      var group = change.apply(GroupSpec.bootstrap(UUID.randomUUID().toString(), List.of(self)));
      data.enter(group);
      return group;
    }
  }

  private void storeConfiguration(GroupSpec group) throws IOException {
    Path log = DataDirectory.groupDirectory(directory, group.groupId()).log();
    EpochLogMigration.startLog(log, group, TermIndex.NONE);
  }

  private void assertRejected() {
    var e =
        assertThrows(
            StartupException.class,
            () -> DevelopmentDirectoryCheck.check(directory, "development"));
    assertTrue(e.isMisconfigured());
    assertTrue(String.valueOf(e.getMessage()).contains("2 nodes (a:1, b:1)"), e::toString);
  }
}
