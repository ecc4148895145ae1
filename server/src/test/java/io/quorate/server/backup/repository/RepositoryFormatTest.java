package io.quorate.server.backup.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RepositoryFormatTest {
  private static final String MANIFEST = "backups/20261226-180537-30.08f01ae66735eee7.json";

  @TempDir private Path root;
  @TempDir private Path keys;

  @ParameterizedTest
  @ValueSource(
      strings = {
        MANIFEST,
        "catalog/0000000001.08f01ae66735eee7.json",
        "log/0f8fad5b-d9cb-469f-a165-70867728950e/1-000000000001/segment"
      })
  void dataWithoutAMarkerIsRefusedUntouched(String name) throws IOException {
    create(name);
    List<Path> before = files();
    assertRefused(null, "a development build of Quorate wrote it");
    assertRefused(key(), "a development build of Quorate wrote it");
    assertEquals(before, files());
  }

  @Test
  void aNewerMarkerIsRefused() throws IOException {
    Files.writeString(root.resolve("FORMAT"), "quorate-backup-repository 7\n");
    assertRefused(null, "has format 7, but this version supports only format 6");
  }

  @Test
  void otherFilesAreNotDataAndOpeningWritesNothing() throws IOException {
    for (String name : List.of("lost+found/1", "README", "LOCK", "log/app/1", "backups/db.tar")) {
      create(name);
    }
    List<Path> before = files();
    var _ = open(null);
    assertEquals(before, files());
  }

  @Test
  void theMarkerOfAnEncryptedRepositoryCanBeReadWithoutTheKey() throws IOException {
    RepositoryFormat.mark(open(key()).repository());
    create(MANIFEST);
    assertEquals("quorate-backup-repository 6\n", Files.readString(root.resolve("FORMAT")));
    var _ = open(null);
  }

  private Path key() throws IOException {
    return Files.writeString(keys.resolve("key"), "a".repeat(64));
  }

  private BackupStore open(@Nullable Path key) throws IOException {
    return BackupStore.open(root.toString(), key, ProgressListener.NONE);
  }

  private void assertRefused(@Nullable Path key, String expected) {
    String message = assertThrows(RequestException.class, () -> open(key)).error().getMessage();
    assertTrue(message.contains(expected), message);
  }

  private void create(String name) throws IOException {
    Files.createDirectories(root.resolve(name).resolveSibling(""));
    Files.createFile(root.resolve(name));
  }

  private List<Path> files() throws IOException {
    try (var files = Files.walk(root)) {
      return files.sorted().toList();
    }
  }
}
