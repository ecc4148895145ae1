package io.quorate.e2e.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Bytes;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that data in an earlier format is refused and left as it is. {@code earlier-format.zip}
 * contains the data directory {@code n1} of a single-node cluster, and its repository {@code
 * backups}.
 */
@Timeout(120)
class DiskFormatTest {

  @TempDir private Path directory;

  @BeforeEach
  void unpack() throws IOException {
    var fixture = Objects.requireNonNull(getClass().getResourceAsStream("earlier-format.zip"));
    try (var zip = new ZipInputStream(fixture)) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        var file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberOrMirrorRefusesTheDataDirectory(boolean mirror) throws IOException {
    var before = files();
    var node = Quorate.embedded().name("n1").dataDir(directory.resolve("n1"));
    assertRefused((mirror ? node.set("mirror.upstreams", "127.0.0.1:1") : node)::start);
    assertEquals(before, files());
  }

  @Test
  void everyKindOfRestoreRefusesTheBackup() throws IOException {
    var before = files();
    var backups =
        BackupStore.open(directory.resolve("backups").toString(), null, ProgressListener.NONE);
    var job = new RestoreJob(backups, new BackupFinder(backups).newest());
    var restored = directory.resolve("restored");
    var settings = Map.of("node.name", "n1", "node.data_dir", restored.toString());

    assertRefused(job::verify);
    assertRefused(() -> job.into(List.of(NodeConfig.load(null, Map.of(), settings))));
    assertRefused(() -> job.copyTo(restored, 0));
    assertEquals(before, files());
  }

  private static void assertRefused(Executable action) {
    var refusal = assertThrows(RuntimeException.class, action).toString();
    assertTrue(refusal.contains("use the earlier version of Quorate"), refusal);
  }

  private Map<Path, Bytes> files() throws IOException {
    var files = new HashMap<Path, Bytes>();
    try (var paths = Files.walk(directory)) {
      for (var file : paths.filter(Files::isRegularFile).toList()) {
        files.put(file, Bytes.of(Files.readAllBytes(file)));
      }
    }
    return files;
  }
}
