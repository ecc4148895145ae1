package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that this version starts from data written by version 0.1.0. {@code data-0.1.0.zip}
 * contains the data directories of three stopped nodes with six keys; n2 was killed before the last
 * put.
 */
class OldDataIT {
  private static final int KEYS = 6;

  @Test
  void readsAllDataWrittenByTheFirstRelease() throws Exception {
    Cluster.named("old-data")
        .beforeStart(OldDataIT::unpack)
        .run(
            cluster -> {
              var kv = cluster.client().kv();
              for (var i = 1; i <= KEYS; i++) {
                assertEquals(
                    Bytes.utf8("value" + i), kv.get("key" + i).value().orElseThrow(), "key" + i);
              }
              kv.put("key1", "new");
            });
  }

  private static void unpack(Cluster cluster) throws IOException {
    try (var zip =
        new ZipInputStream(
            Objects.requireNonNull(OldDataIT.class.getResourceAsStream("/data-0.1.0.zip")))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        var name = entry.getName();
        var file = cluster.node(name.substring(0, 2)).data().resolve(name.substring(3));
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }
}
