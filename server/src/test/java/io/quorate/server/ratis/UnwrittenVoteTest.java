package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.raft.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a single node that cannot persist its term and vote when it starts an election. */
@Timeout(60)
@Tag("integration")
class UnwrittenVoteTest {
  @Test
  void startsAnotherElectionOnceTheVoteCanBePersisted(@TempDir Path directory) throws IOException {
    try (var host = new StandaloneRaftHost(directory, "a", Duration.ofMillis(300))) {
      // The term and vote are written to this temporary file, so a directory at the same path makes
      // the write fail.
      var temporaryFile = host.logDirectory().resolve("raft-meta.new");
      var replicator =
          host.create(
              host.voters("a"),
              () -> {
                block(temporaryFile);
                return host.openState();
              });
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
