package io.quorate.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Privileged;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the protocol definitions with the committed baseline, using {@code buf breaking}. See
 * docs/reference/compatibility.md.
 */
class ProtocolCompatibilityIT {
  private static final Path BUF = Path.of("target/buf/bin/buf");
  private static final Path SOURCES = Path.of("../proto/src/main/proto");

  @Test
  void theProtocolHasNoBreakingChange() throws Exception {
    assertEquals(new Result(0, ""), breakingChanges(SOURCES));
  }

  @Test
  void aRenumberedFieldIsDetected(@TempDir Path copy) throws Exception {
    try (var files = Files.walk(SOURCES)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var target = copy.resolve(SOURCES.relativize(file));
        Files.createDirectories(target.resolveSibling(""));
        Files.writeString(
            target, Files.readString(file).replace("bytes key = 1;", "bytes key = 999;"));
      }
    }
    var output = breakingChanges(copy).output();
    assertTrue(output.contains("was deleted"), output);
  }

  private record Result(int status, String output) {}

  private static Result breakingChanges(Path sources) throws IOException, InterruptedException {
    Privileged.require(
        "the protocol compatibility check",
        Files.exists(BUF) ? Optional.empty() : Optional.of("buf is not installed"));
    var process =
        new ProcessBuilder(
                BUF.toString(),
                "breaking",
                sources.toString(),
                "--against=../proto/baseline/protocol.binpb")
            .redirectErrorStream(true)
            .start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }
}
