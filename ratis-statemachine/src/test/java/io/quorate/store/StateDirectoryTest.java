package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;

class StateDirectoryTest {
  private static final Bytes KEY = Bytes.utf8("key");

  @TempDir Path stateDirectory;

  @Test
  void flushedWritesSurviveReopening() {
    write("1");
    assertEquals(Bytes.utf8("1"), read());
  }

  @Test
  void unfinishedAndOldGenerationsAreRemoved() throws IOException {
    write("1");
    Files.createDirectories(stateDirectory.resolve("gen-2.new"));
    Files.writeString(stateDirectory.resolve("gen-2.new/000001.sst"), "half");
    Files.createDirectories(stateDirectory.resolve("gen-3"));
    assertEquals(Bytes.utf8("1"), read());
    assertFalse(Files.exists(stateDirectory.resolve("gen-2.new")));
    assertFalse(Files.exists(stateDirectory.resolve("gen-3")));
  }

  /** On a full disk, removing a generation may be the only way to get space. */
  @Test
  void removingAGenerationNeedsNoWrite() throws IOException {
    write("1");
    Files.createDirectories(stateDirectory.resolve("gen-2.new"));
    Files.createDirectories(stateDirectory.resolve("CURRENT.new"));
    assertEquals(Bytes.utf8("1"), read());
    assertFalse(Files.exists(stateDirectory.resolve("gen-2.new")));
  }

  @Test
  void recreatesAnIncompleteFirstGeneration() throws IOException {
    Files.createDirectories(stateDirectory.resolve("gen-1"));
    Files.writeString(stateDirectory.resolve("gen-1/MANIFEST-000001"), "half");
    Files.createFile(stateDirectory.resolve("gen-1.new"));
    write("1");
    assertFalse(Files.exists(stateDirectory.resolve("gen-1.new")));
    assertEquals(Bytes.utf8("1"), read());
  }

  @Test
  void opensTheOnlyGenerationIfCurrentIsMissing() throws IOException {
    write("1");
    Files.delete(stateDirectory.resolve("CURRENT"));
    assertEquals(Bytes.utf8("1"), read());
  }

  @Test
  void failsIfCurrentIsMissingAndSeveralGenerationsExist() throws IOException {
    write("1");
    Files.delete(stateDirectory.resolve("CURRENT"));
    Files.createDirectories(stateDirectory.resolve("gen-2"));
    var error = assertThrows(CorruptStateException.class, this::read);
    assertTrue(error.toString().contains("CURRENT is missing"), error.toString());
  }

  @Test
  void reportsCorruptionIfCurrentNamesNoGeneration() throws IOException {
    write("1");
    Files.writeString(stateDirectory.resolve("CURRENT"), "gen-9\n");
    assertThrows(CorruptStateException.class, this::read);
    Files.writeString(stateDirectory.resolve("CURRENT"), "../elsewhere\n");
    assertThrows(CorruptStateException.class, this::read);
  }

  @Test
  void reportsAMissingFileAsCorruption() throws IOException {
    write("1");
    List<Path> files;
    try (var listed = Files.list(stateDirectory.resolve("gen-1"))) {
      files =
          listed
              .filter(file -> file.getFileName().toString().matches("CURRENT|MANIFEST.*|.*\\.sst"))
              .toList();
    }
    assertTrue(files.size() >= 3, files::toString);
    for (Path file : files) {
      Path aside = stateDirectory.resolve("aside");
      Files.move(file, aside);
      assertThrows(CorruptStateException.class, this::read, file::toString);
      Files.move(aside, file);
    }
    assertEquals(Bytes.utf8("1"), read());
  }

  @Test
  void rejectsANewerFormatAndDoesNotRelabelIt() {
    int format = Entry.VERSION + 1;
    writeFormat(format);
    var error = assertThrows(UnknownFormatException.class, this::read);
    assertTrue(error.toString().contains("has format " + format), error.toString());
    assertThrows(
        UnknownFormatException.class,
        () -> RocksStore.openReadOnly(stateDirectory.resolve("gen-1")));
  }

  @Test
  void reportsAnAdditionalColumnFamilyAsANewerFormat() {
    try (RocksStore store = new StateDirectory(stateDirectory).open(StoreOptions.SMALL);
        var options = new ColumnFamilyOptions()) {
      var family = new ColumnFamilyDescriptor(Bytes.utf8("queue").array(), options);
      store.use("adding a column family", db -> db.createColumnFamily(family)).close();
    }
    assertAll(
        () -> assertThrows(UnknownFormatException.class, this::read),
        () ->
            assertThrows(
                UnknownFormatException.class,
                () -> RocksStore.openReadOnly(stateDirectory.resolve("gen-1")).close()));
  }

  private void writeFormat(int version) {
    try (RocksStore store = new StateDirectory(stateDirectory).open(StoreOptions.SMALL)) {
      var batch = batch(store);
      batch.put(ColumnFamily.META, Keyspace.FORMAT_KEY, format(version));
      store.write(batch);
      store.flush();
    }
  }

  private static Bytes format(int version) {
    return Bytes.wrap(ByteBuffer.allocate(4).putInt(version).array());
  }

  @Test
  void losesUnflushedWritesInAllColumnFamilies() {
    write("1");
    try (RocksStore store = new StateDirectory(stateDirectory).open(StoreOptions.SMALL)) {
      var batch = batch(store);
      batch.put(ColumnFamily.CLUSTER, KEY, Bytes.utf8("2"));
      batch.put(ColumnFamily.META, KEY, Bytes.utf8("2"));
      store.write(batch);
    }
    try (RocksStore store = new StateDirectory(stateDirectory).open(StoreOptions.SMALL)) {
      assertEquals(Bytes.utf8("1"), store.get(ColumnFamily.CLUSTER, KEY));
      assertEquals(null, store.get(ColumnFamily.META, KEY));
    }
  }

  private void write(String value) {
    try (RocksStore store = new StateDirectory(stateDirectory).open(StoreOptions.SMALL)) {
      var batch = batch(store);
      batch.put(ColumnFamily.CLUSTER, KEY, Bytes.utf8(value));
      store.write(batch);
      store.flush();
    }
  }

  private Bytes read() {
    try (RocksStore store = new StateDirectory(stateDirectory).open(StoreOptions.SMALL)) {
      return Objects.requireNonNull(store.get(ColumnFamily.CLUSTER, KEY));
    }
  }

  private static Batch batch(RocksStore store) {
    return new Batch(store, 1, 1, 0, 0, new RecordHasher());
  }
}
