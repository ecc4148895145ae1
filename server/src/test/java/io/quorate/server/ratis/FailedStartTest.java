package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.Engine;
import io.quorate.server.raft.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a single node whose disk fails while its Ratis division (the local Raft member) is
 * restarting.
 */
@Tag("integration")
class FailedStartTest {
  @AutoClose private final StandaloneRaftHost host;
  private final Path log;
  private final RatisGroup replicator;
  private final RaftMemberLifecycle division;

  private Runnable beforeOpening = () -> {};
  private Runnable afterOpening = () -> {};

  FailedStartTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory, "a", Duration.ofMillis(100));
    log = host.logDirectory();
    replicator =
        host.create(
            host.voters("a"),
            () -> {
              beforeOpening.run();
              Engine engine = host.openState();
              afterOpening.run();
              return engine;
            });
    division = replicator.division();
  }

  @BeforeEach
  void stopTheDivision() throws IOException {
    replicator.start();
    division.stop();
  }

  @Test
  void startsAfterTheStateFailedToOpen() throws IOException {
    beforeOpening =
        () -> {
          throw new UncheckedIOException(new IOException("read-only file system"));
        };
    assertThrows(IOException.class, division::start);
    assertThrows(IOException.class, division::start);

    beforeOpening = () -> {};
    division.start();
    assertNotEquals(Role.NONE, replicator.leadership().role());
  }

  @Test
  void startsAfterTheLogFailedToOpen() throws IOException {
    Path voteFile = log.resolve("raft-meta");
    Path movedAway = log.resolveSibling("away");
    afterOpening = () -> move(log, movedAway);
    assertThrows(IOException.class, division::start);

    move(movedAway, log);
    afterOpening = () -> {};
    division.start();
    assertNotEquals(Role.NONE, replicator.leadership().role());
    assertTrue(Files.exists(voteFile));
  }

  /**
   * Ratis would create a new, empty log if it could not list the log directory, for example because
   * the process is out of file descriptors.
   */
  @Test
  void doesNotRecreateAMissingLog() throws IOException {
    Path groupDirectory = log.resolve("..").normalize();
    Path movedAway = groupDirectory.resolveSibling("away");
    move(groupDirectory, movedAway);
    assertThrows(IOException.class, division::start);
    assertTrue(Files.notExists(groupDirectory));

    move(movedAway, groupDirectory);
    division.start();
    assertNotEquals(Role.NONE, replicator.leadership().role());
  }

  /** A full disk or a power cut would leave the file empty, which prevents all later starts. */
  @Test
  void writesNoBootstrapConfiguration() throws IOException {
    division.start();
    assertTrue(Files.notExists(log.resolve("raft-meta.bootstrap")));
  }

  private static void move(Path from, Path to) {
    try {
      Files.move(from, to);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
