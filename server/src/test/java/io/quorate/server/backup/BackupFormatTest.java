package io.quorate.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Guards the JSON field names in a backup repository. They are derived from record components, so
 * renaming a component would change the stored format.
 */
class BackupFormatTest {
  @Test
  void roundTripsEveryFieldOfAManifest() throws IOException {
    assertRoundTrips(
        BackupManifest.class,
        """
        {
          "format": 1, "id": "20261226-180537-30", "created": "2026-12-26T18:05:37Z",
          "cluster": "shop", "group_id": "group", "node": "n1", "user": "ada",
          "term": 7, "index": 30, "time_ms": 1798308337000, "digest": "71c3", "keys": 2,
          "documents": 3, "access_control": true, "state_format": 4, "entry_version": 5,
          "files": [{"name": "CURRENT", "size_bytes": 16, "crc32c": -6, "sha256": "%s"}]
        }
        """
            .formatted("a".repeat(64)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"manual", "scheduled", "unknown", "restore"})
  void roundTripsEveryFieldOfACatalogEntry(String kind) throws IOException {
    assertRoundTrips(
        CatalogEntry.class,
        """
        {
          "format": 1, "sequence": 9, "kind": "%s", "id": "20261226-180537-30",
          "manifest": "backups/20261226-180537-30.08f01ae66735eee7.json",
          "created": "2026-12-26T18:05:37Z", "key_id": "5e58", "group_id": "group",
          "term": 7, "index": 30,
          "timeline": {
            "segments": [{"group_id": "group", "first_term": 1, "last_term": 7, "last_index": 30}],
            "start_sequence": 8
          }
        }
        """
            .formatted(kind));
  }

  private static void assertRoundTrips(Class<? extends Record> type, String stored)
      throws IOException {
    byte[] written = BackupManifest.toJson(BackupManifest.parse(stored.getBytes(UTF_8), 1, type));
    var json = new ObjectMapper();
    assertEquals(json.readTree(stored), json.readTree(written));
  }
}
