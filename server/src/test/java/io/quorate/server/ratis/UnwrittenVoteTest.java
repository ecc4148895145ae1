package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.Engine;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateMachineResources;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a single node that cannot persist its term and vote when it starts an election. */
@Timeout(60)
class UnwrittenVoteTest {
  private static final UUID GROUP = new UUID(7, 8);

  @Test
  void startsAnotherElectionOnceTheVoteCanBePersisted(@TempDir Path directory) throws IOException {
    var self = TestRatis.peer("a", TestRatis.freePort());
    // The term and vote are written to this temporary file, so a directory at the same path makes
    // the write fail.
    var temporaryFile =
        directory
            .resolve("raft")
            .resolve(GROUP.toString())
            .resolve("current")
            .resolve("raft-meta.new");
    var settings =
        TestRatis.settings(
            directory.resolve("raft"),
            Integer.parseInt(self.raft().replaceFirst(".*:", "")),
            Duration.ofMillis(300));
    try (var ticker = new Ticker();
        var host = TestRatis.host("a", settings);
        var replicator =
            new RatisGroup(
                host,
                settings,
                GroupSpec.bootstrap(GROUP.toString(), List.of(self)),
                new StateMachineResources(
                    new LocalState(Runnable::run),
                    () -> {
                      block(temporaryFile);
                      return Engine.open(directory.resolve("state"), StoreOptions.SMALL);
                    },
                    new NoSnapshots()),
                new ReplicationTracker(Runnable::run),
                new PeerAddressRegistry(List.of()),
                ticker)) {
      replicator.start();
      await(() -> !tryRepair(replicator.division()));
      assertEquals(Role.CANDIDATE, replicator.leadership().role());

      Files.delete(temporaryFile);
      await(() -> tryRepair(replicator.division()) && replicator.leadership().ready());
    }
  }

  private static boolean tryRepair(RaftMemberLifecycle division) {
    try {
      division.repairVoteFile();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static void block(Path file) {
    try {
      Files.createDirectory(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      Thread.onSpinWait();
    }
  }
}
