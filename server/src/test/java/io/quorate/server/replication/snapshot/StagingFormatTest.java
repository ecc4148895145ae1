package io.quorate.server.replication.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against changes to the field names in the {@code manifest.json} of a partially downloaded
 * snapshot, which are part of the disk format.
 */
class StagingFormatTest {
  @Test
  void roundTripsEveryField(@TempDir Path root) throws IOException {
    String stored =
        """
        {
          "groupId": "group",
          "manifest": {
            "id": "snapshot-1", "format": 4, "position": {"term": 7, "index": 30},
            "files": [{"name": "CURRENT", "sizeBytes": 16, "crc32c": -6}]
          }
        }
        """;
    Path file = Files.writeString(root.resolve("manifest.json"), stored);
    Files.createDirectory(root.resolve("files"));
    StagingDirectory staging = StagingDirectory.find(root).orElseThrow();
    Files.delete(file);
    // Removing no files has the side effect of writing manifest.json again.
    var _ = staging.without(_ -> false);
    var json = new ObjectMapper();
    assertEquals(json.readTree(stored), json.readTree(file.toFile()));
  }
}
