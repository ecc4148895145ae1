package io.quorate.e2e.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.embedded.Quorate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a node refuses a data directory without a marker, and leaves it as it is. */
@Timeout(120)
class DiskFormatTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberOrMirrorRefusesTheDirectoryOfADevelopmentBuild(boolean mirror, @TempDir Path data)
      throws IOException {
    var identity = Files.writeString(data.resolve("node.json"), "{\"format\": 1}");
    var node = Quorate.embedded().name("n1").dataDir(data);
    if (mirror) node = node.set("mirror.upstreams", "127.0.0.1:1");

    var refusal = assertThrows(RuntimeException.class, node::start).toString();

    assertTrue(refusal.contains("a development build of Quorate wrote it"), refusal);
    try (var files = Files.list(data)) {
      assertEquals(List.of(identity), files.toList());
    }
  }
}
