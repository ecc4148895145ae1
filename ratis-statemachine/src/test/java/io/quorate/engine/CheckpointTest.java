package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.cluster.AppliedConfiguration;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import io.quorate.store.UnknownFormatException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointTest {
  @TempDir Path directory;

  @Test
  void installedCheckpointReproducesTheState() {
    try (var source = populatedDriver("source")) {
      var target = new Driver(directory.resolve("target"));
      target.put("other", "state");
      Checkpoint created = source.engine.checkpoint(directory.resolve("checkpoint"));
      assertEquals(source.engine.applied(), created.applied());
      source.put("later", "write");

      Checkpoint received = Checkpoint.read(directory.resolve("checkpoint"));
      assertEquals(created, received);
      StateView before = target.engine.view();
      new StateDirectory(directory.resolve("target")).install(received);
      assertTrue(before.get(Bytes.utf8("other")).isPresent(), "the open engine is not affected");
      target.close();

      try (Engine engine = Engine.open(directory.resolve("target"), StoreOptions.SMALL);
          StateView view = engine.view()) {
        assertEquals(created.applied(), engine.applied());
        assertEquals(created.applied(), engine.durable());
        assertEquals(2, view.generation());
        assertTrue(view.get(Bytes.utf8("other")).isEmpty());
        assertTrue(view.scrub().isClean());
        assertFalse(
            Files.exists(directory.resolve("target/gen-1")), "the old generation is deleted");
        // After applying the next entry, the engine restored from the checkpoint must have the
        // same digest as the source engine.
        engine.apply(1, created.applied().index() + 1, laterWrite(source));
        assertEquals(source.engine.digest(), engine.digest());
      }
    }
  }

  @Test
  void aCheckpointCarriesRevisionsTimesToLiveAndIdempotencyKeys() {
    var put = TestOperations.put(Bytes.utf8("k"), Bytes.EMPTY, TestOperations.NONE, 0, false, 10);
    var keyed = ProposedCommand.of(put).with(new IdempotencyKey("a", Bytes.EMPTY));
    try (var source = populatedDriver("source")) {
      long revision = source.entry(keyed).getFirst().result().getRevision();
      new StateDirectory(directory.resolve("target"))
          .install(source.engine.checkpoint(directory.resolve("checkpoint")));
      try (var target = new Driver(directory.resolve("target"))) {
        target.timeMs = source.timeMs + 10;
        assertEquals(target.timeMs, target.engine.nextKeyExpiryMs());
        assertEquals(
            source.engine.nextIdempotencyExpiryMs(), target.engine.nextIdempotencyExpiryMs());
        var results = target.entry(keyed, ProposedCommand.of(new Command.ExpireKeys(1)));
        assertTrue(results.getFirst().duplicate());
        assertEquals(revision + 1, results.getLast().result().getRevision());
      }
    }
  }

  @Test
  void aCheckpointWithoutDataHasThePositionAndTheMembers() {
    try (var source = populatedDriver("source")) {
      source.run(new Command.RegisterNode("id", "n1", "h:1", "h:2", "h:3", "v", "voter", false));
      Checkpoint created = source.engine.checkpointWithoutData(directory.resolve("checkpoint"));
      assertEquals(source.engine.applied(), created.applied());
      assertTrue(
          created.sizeBytes() < source.engine.checkpoint(directory.resolve("all")).sizeBytes());
      new StateDirectory(directory.resolve("target")).install(created);
      try (Engine engine = Engine.open(directory.resolve("target"), StoreOptions.SMALL);
          StateView view = engine.view()) {
        assertEquals(created.applied(), engine.applied());
        assertEquals("n1", view.nodes().getFirst().name());
        assertEquals(0, view.operations());
        assertTrue(view.get(Bytes.utf8("later")).isEmpty());
        Entry more = laterWrite(source);
        assertEquals(List.of(), engine.apply(1, created.applied().index() + 1, more.withoutData()));
      }
      assertFalse(Files.exists(directory.resolve("checkpoint.whole")));
    }
  }

  @Test
  void everyCheckpointCarriesTheConfigurationExceptIntoANewCluster() {
    try (var source = populatedDriver("source")) {
      var applied =
          new AppliedConfiguration(
              new TermIndex(2, source.engine.applied().index() + 1), Bytes.utf8("members"));
      source.engine.configure(applied);
      Checkpoint full = source.engine.checkpoint(directory.resolve("full"));
      assertEquals(applied.position(), full.applied());
      assertEquals(Optional.of(applied), configurationOf(full));
      assertEquals(
          Optional.of(applied),
          configurationOf(source.engine.checkpointWithoutData(directory.resolve("witness"))));
      assertEquals(
          Optional.empty(),
          configurationOf(
              ClusterStateReset.begin(full.directory(), directory.resolve("new"), Bytes.EMPTY)));
    }
  }

  private Optional<AppliedConfiguration> configurationOf(Checkpoint checkpoint) {
    new StateDirectory(directory.resolve("target")).install(checkpoint);
    try (Engine engine = Engine.open(directory.resolve("target"), StoreOptions.SMALL)) {
      return engine.configuration();
    }
  }

  private static Entry laterWrite(Driver source) {
    return new Entry(
        source.timeMs,
        source.timeMs,
        List.of(ProposedCommand.of(TestOperations.put(Bytes.utf8("later"), Bytes.utf8("write")))));
  }

  @Test
  void rejectsACorruptCheckpoint() throws IOException {
    try (var source = populatedDriver("source")) {
      Checkpoint checkpoint = source.engine.checkpoint(directory.resolve("checkpoint"));
      String sst =
          checkpoint.files().stream()
              .map(file -> file.name())
              .filter(name -> name.endsWith(".sst"))
              .findFirst()
              .orElseThrow();
      // Corrupt a copy, because the original is a hard link to the source's file.
      Path file = directory.resolve("checkpoint").resolve(sst);
      byte[] bytes = Files.readAllBytes(file);
      bytes[bytes.length / 2] ^= 1;
      Files.delete(file);
      Files.write(file, bytes);

      var state = new StateDirectory(directory.resolve("target"));
      var error = assertThrows(CorruptStateException.class, () -> state.install(checkpoint));
      assertTrue(error.toString().contains(sst), error::toString);
      error = assertThrows(CorruptStateException.class, () -> state.installCopy(checkpoint));
      assertTrue(error.toString().contains(sst), error::toString);
      Files.delete(file);
      assertThrows(CorruptStateException.class, () -> state.install(checkpoint));
      try (Engine engine = Engine.open(directory.resolve("target"), StoreOptions.SMALL)) {
        assertEquals(-1, engine.applied().index());
      }
    }
  }

  @Test
  void rejectsACorruptNewerOrMissingManifest() throws IOException {
    try (var source = populatedDriver("source")) {
      source.engine.checkpoint(directory.resolve("checkpoint"));
    }
    Path manifest = directory.resolve("checkpoint").resolve(Checkpoint.MANIFEST);
    String text = Files.readString(manifest);
    Files.writeString(manifest, text.replace("applied 1 ", "applied 2 "));
    assertThrows(
        CorruptStateException.class, () -> Checkpoint.read(directory.resolve("checkpoint")));
    Files.writeString(manifest, text.replaceFirst("snapshot \\d+", "snapshot 99"));
    var unknown =
        assertThrows(
            UnknownFormatException.class, () -> Checkpoint.read(directory.resolve("checkpoint")));
    assertTrue(unknown.toString().contains("format 99"), unknown.toString());
    Files.delete(manifest);
    assertThrows(
        CorruptStateException.class, () -> Checkpoint.read(directory.resolve("checkpoint")));
  }

  @Test
  void detectsACorruptByteAndNamesTheFile() throws IOException {
    try (var driver = populatedDriver("state")) {
      driver.engine.flush();
      driver.engine.verifyChecksums();
    }
    Path generation = directory.resolve("state/gen-1");
    Path largest;
    try (var files = Files.list(generation)) {
      largest =
          files
              .filter(file -> file.toString().endsWith(".sst"))
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow();
    }
    try (var file = new RandomAccessFile(largest.toFile(), "rw")) {
      file.seek(100);
      int original = file.read();
      file.seek(100);
      file.write(original ^ 0x10);
    }
    String name = largest.getFileName().toString();
    try (Engine engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL)) {
      var found = assertThrows(CorruptStateException.class, engine::verifyChecksums);
      assertTrue(found.toString().contains(name), found::toString);
      try (StateView view = engine.view()) {
        var read = assertThrows(CorruptStateException.class, view::scrub);
        assertTrue(read.toString().contains(name), read::toString);
      }
    }
  }

  /**
   * Returns a driver whose state has incompressible values, so that there are enough blocks to
   * corrupt.
   */
  private Driver populatedDriver(String name) {
    var driver = new Driver(directory.resolve(name));
    var random = new Random(1);
    for (int i = 0; i < 200; i++) {
      byte[] value = new byte[200];
      random.nextBytes(value);
      driver.run(TestOperations.put(Bytes.utf8("key" + i), Bytes.wrap(value)));
    }
    long session = driver.openSession();
    driver.run(session, 1, 0, TestOperations.grantLease(0, 10_000));
    return driver;
  }
}
