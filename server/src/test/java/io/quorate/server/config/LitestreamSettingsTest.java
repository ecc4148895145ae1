package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LitestreamSettingsTest {
  @TempDir Path temp;

  @Test
  void acceptsTheExampleOfNeedlesGuide() throws IOException {
    NodeConfig config =
        load(
            """
            dbs:
              - path: /data/vectors.needle
                replicas:
                  - url: s3://bucket/needle/vectors.needle
            """);
    assertEquals(Path.of("/data/vectors.needle"), config.dataDir());
    assertEquals("s3://bucket/needle/vectors.needle", config.get(BackupSettings.REPOSITORY));
    assertTrue(config.get(BackupSettings.ARCHIVE));
    assertEquals(Duration.ofSeconds(1), config.get(BackupSettings.ARCHIVE_INTERVAL));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          dbs: [{path: /d, replicas: [{name: a, url: "file:///mnt/b", sync-interval: 10s}]}]
          dbs: [{path: /d, replica: {path: /mnt/b, sync-interval: 10s}}]
          {node.data_dir: /d, dbs: [{path: /d, replica: {path: /mnt/b, sync-interval: 10s}}]}
          """)
  void acceptsDirectories(String yaml) throws IOException {
    NodeConfig config = load(yaml);
    assertEquals("/mnt/b", config.get(BackupSettings.REPOSITORY));
    assertEquals(Duration.ofSeconds(10), config.get(BackupSettings.ARCHIVE_INTERVAL));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          dbs: [{path: /d, replicas: [{path: /a}, {path: /b}]}]                | only one replica
          dbs: [{path: /d, replica: {path: /a}}, {path: /e}]                   | one database
          dbs: [{path: /d}]                                                    | a replica with a url
          dbs: [/d]                                                            | keys and values
          dbs: [{path: /d, replicas: [{url: "sftp://me:hunter2@host/a"}]}]     | s3://BUCKET/PREFIX
          dbs: [{path: /d, replicas: [{url: "s3://me:hunter2@bucket/a"}]}]     | without credentials
          dbs: [{path: /d, replicas: [{url: "s3://b/a?endpoint=x"}]}]          | AWS_ENDPOINT_URL
          dbs: [{path: /d, replica: {path: /a, secret-access-key: hunter2}}]   | AWS_SECRET_ACCESS_KEY
          dbs: [{path: /d, replica: {path: /a, retention: 24h}}]               | backup.retention
          dbs: [{path: /d, monitor-interval: 1s, replica: {path: /a}}]         | not supported
          dbs: [{path: /d, replica: {path: /a, sync-interval: often}}]         | backup.archive_interval
          {node.data_dir: /e, dbs: [{path: /d, replica: {path: /a}}]}          | has another value
          {node.data_dir: /d, backup.archive: true}                            | requires backup.repository
          """)
  void rejectsWhatItCannotTranslate(String yaml, String expected) {
    String message = assertThrows(ConfigException.class, () -> load(yaml)).toString();
    assertTrue(message.contains(expected), message);
    assertFalse(message.contains("hunter2"), message);
  }

  private NodeConfig load(String yaml) throws IOException {
    Path file = Files.writeString(temp.resolve("litestream.yml"), yaml);
    return NodeConfig.load(file, Map.of(), Map.of("node.name", "n1"));
  }
}
