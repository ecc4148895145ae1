package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the scripts in {@code examples/guides}. Each script follows another product's replication
 * guide step by step, using Quorate instead of that product.
 */
class GuidesIT {
  @ParameterizedTest
  @ValueSource(strings = {"nexus", "synap", "vectorizer", "needle"})
  void guideScriptSucceeds(String guide) throws Exception {
    var script = Path.of("..", "examples", "guides", guide + ".sh").toRealPath();
    var process = new ProcessBuilder("bash", script.toString()).inheritIO();
    process.environment().put("JAVA_HOME", System.getProperty("java.home"));
    assertEquals(0, process.start().waitFor());
  }
}
