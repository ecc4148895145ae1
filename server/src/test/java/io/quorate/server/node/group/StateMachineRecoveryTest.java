package io.quorate.server.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.config.TestConfigs;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.log.VoteRestriction;
import io.quorate.server.replication.snapshot.EngineSnapshotFactory;
import io.quorate.server.replication.snapshot.SendingNode;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the recovery of a log that has no segments, and the installation of a downloaded snapshot.
 */
class StateMachineRecoveryTest {
  @TempDir private Path root;
  private DataDirectory directory;
  private GroupSpec group;
  private GroupDirectory files;

  @BeforeEach
  void joinGroup() {
    directory = DataDirectory.open(root.resolve("data"), "c", "n1");
    var self = new PeerAddress(directory.nodeId(), "n1", "n1:1", "n1:2", "n1:3");
    group = GroupSpec.bootstrap(SendingNode.GROUP, List.of(self));
    directory.enter(group);
    files = directory.groupDirectory(group.groupId());
  }

  @AfterEach
  void close() {
    directory.close();
  }

  @Test
  void aLostLogSetsTheVoteFloorBeforeTheGroupOpens() throws IOException {
    applyUpTo(5);

    StateMachineRecovery.recoverLog(directory, group);

    assertEquals(Optional.of(new TermIndex(3, VoteRestriction.UNKNOWN_INDEX)), floor());
  }

  @Test
  void anInstalledSnapshotNeedsNoLog() throws IOException {
    applyUpTo(5);
    files.markInstalled(5);

    StateMachineRecovery.recoverLog(directory, group);

    assertEquals(Optional.empty(), floor());
  }

  @Test
  void aLostSnapshotSetsTheVoteFloorIfNoLogFollowsIt() throws IOException {
    applyUpTo(5);
    files.markInstalled(5);
    Files.move(files.state(), root.resolve("moved"));

    StateMachineRecovery.recoverLog(directory, group);

    assertEquals(Optional.of(new TermIndex(3, VoteRestriction.UNKNOWN_INDEX)), floor());
  }

  @Test
  void aNewNodeCanStillBecomeAWitness() throws IOException {
    StateMachineRecovery.recoverLog(directory, group);

    assertEquals(Optional.empty(), floor());
    assertTrue(files.isWitness(true));
  }

  @ParameterizedTest
  @CsvSource({"5, 5", "4, -1"})
  void installsADownloadUnlessAPromotionHasRolledItBack(long epochStart, long expected)
      throws Exception {
    try (Engine source = Engine.open(root.resolve("source"), StoreOptions.SMALL);
        var sender =
            new SendingNode(
                root.resolve("sender"),
                new EngineSnapshotFactory(
                    (target, _) -> source.checkpoint(target), (_, _) -> List.of()),
                TransferConfig.DEFAULT);
        var fetcher =
            new SnapshotFetcher(
                files.root(),
                sender.client("b"),
                TransferConfig.DEFAULT,
                new SnapshotFetcher.Totals());
        var recovery =
            StateMachineRecovery.prepare(TestConfigs.of(Map.of()), directory, group, fetcher)) {
      source.advance(1, 5);
      fetcher.fetch(List.of(sender.address()), group.groupId(), 0).get();
      var history =
          new EpochHistory(
              "next",
              List.of(new EpochHistory.Ancestor(group.epochId(), 1, 1, epochStart, false)),
              ReplicaSet.ofVoters("b", Set.of("b"), true, 2),
              List.of());
      directory.enterEpoch(new GroupSpec(group.groupId(), 2, group.peers(), history));

      recovery.installStaged();

      try (Engine state = recovery.takeEngine()) {
        assertEquals(expected, state.applied().index());
      }
      assertEquals(Optional.empty(), fetcher.staged());
    }
  }

  private void applyUpTo(long index) throws IOException {
    Files.writeString(files.log().resolve("raft-meta"), "term=3\nvotedFor=\n");
    try (Engine state = Engine.open(files.state(), StoreOptions.SMALL)) {
      for (long i = 1; i <= index; i++) {
        state.apply(3, i, new Entry(i, i, List.of(ProposedCommand.of(new Command.Noop()))));
      }
      state.flush();
    }
  }

  private Optional<TermIndex> floor() throws IOException {
    return VoteRestriction.read(files.log()).map(VoteRestriction::position);
  }
}
