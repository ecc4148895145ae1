package io.quorate.e2e.upgrade;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Embeds a node in an application whose build has replaced or repackaged a module of Ratis. */
@Timeout(60)
class RatisVersionIT {
  @TempDir private Path temp;

  @ParameterizedTest
  @CsvSource({
    "version=99.0.0, the class path has ratis-server 99.0.0",
    ", cannot determine the version of ratis-server"
  })
  void anEmbeddedNodeRefusesAnUntestedVersion(@Nullable String metadata, String expected)
      throws Exception {
    var data = temp.resolve("n1");
    try (var application =
        new NextRelease() {
          @Override
          public @Nullable InputStream getResourceAsStream(String name) {
            if (!name.endsWith("/ratis-server/pom.properties"))
              return super.getResourceAsStream(name);
            return metadata == null
                ? null
                : new ByteArrayInputStream(metadata.getBytes(StandardCharsets.UTF_8));
          }
        }) {
      var refusal =
          assertThrows(RuntimeException.class, () -> application.start(data, Map.of()).close());
      assertTrue(refusal.toString().contains(expected), refusal::toString);
    }
    assertFalse(Files.exists(data));
  }
}
