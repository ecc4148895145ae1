package io.quorate.server.storage.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the marker of a data directory. */
class FormatMarkerTest {
  @TempDir private Path root;

  @ParameterizedTest
  @ValueSource(strings = {"node.json", "groups", "mirror", "mirror-promotion", "rollback"})
  void dataWithoutAMarkerIsRefusedUntouched(String name) throws IOException {
    Files.createFile(root.resolve(name));
    assertRefused("a development build of Quorate wrote it");
    assertThrows(RequestException.class, () -> DataDirectoryBuilder.create(root, "c", "n1"));
    assertEquals(List.of(name), names());
  }

  @ParameterizedTest
  @CsvSource({
    "quorate-data-directory 5, A prerelease build of Quorate wrote it",
    "quorate-data-directory 7, Use the newer version",
    "quorate-backup-repository 6, is not a data directory",
    "'', FORMAT file is damaged"
  })
  void anotherMarkerIsRefusedUntouched(String marker, String message) throws IOException {
    Files.writeString(root.resolve("FORMAT"), marker);
    assertRefused(message);
    assertThrows(StartupException.class, () -> DataDirectoryBuilder.create(root, "c", "n1"));
    assertEquals(List.of("FORMAT"), names());
    assertEquals(marker, Files.readString(root.resolve("FORMAT")));
  }

  @Test
  void theFilesOfOperatorsAndOfAnInterruptedFirstStartAreNotData() throws IOException {
    Files.createDirectory(root.resolve("lost+found"));
    for (String name : List.of("quorate.yaml", "node.pem", "LOCK", "FORMAT.new")) {
      Files.createFile(root.resolve(name));
    }
    DataDirectory.open(root, "c", "n1").close();
    assertEquals("quorate-data-directory 6\n", Files.readString(root.resolve("FORMAT")));
    DataDirectory.open(root, "c", "n1").close();
  }

  @Test
  void aRestoreMarksTheDirectoryFirstAndLeavesNothingIfItFails() throws IOException {
    Files.write(root.resolve("FORMAT.new"), new byte[1]);
    try (var _ = DataDirectoryBuilder.create(root, "c", "n1")) {
      assertEquals(List.of("FORMAT", "LOCK"), names());
    }
    assertEquals(List.of(), names());
  }

  private void assertRefused(String expected) {
    var refusal = assertThrows(StartupException.class, () -> DataDirectory.open(root, "c", "n1"));
    assertTrue(refusal.toString().contains(expected), refusal.toString());
  }

  private List<String> names() throws IOException {
    try (var files = Files.list(root)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }
}
