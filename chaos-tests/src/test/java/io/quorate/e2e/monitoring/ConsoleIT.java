package io.quorate.e2e.monitoring;

import io.quorate.chaos.Privileged;
import io.quorate.chaos.TestLog;
import io.quorate.harness.os.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Runs the web console's Playwright tests in Chromium. The tests start their clusters with {@code
 * quorate up}, and leave the nodes' logs and screenshots of failures in {@code target/console}.
 */
class ConsoleIT {
  private static final Path TESTS = Path.of("src", "test", "console").toAbsolutePath();

  @Test
  void browserTestsPass() {
    Privileged.require("the console", missingTool());
    TestLog.line(
        "%s",
        Shell.run(
            "env",
            "JAVA_HOME=" + System.getProperty("java.home"),
            "node",
            "--test-reporter=spec",
            TESTS.resolve("all.js").toString()));
  }

  private static Optional<String> missingTool() {
    String browser = System.getenv().getOrDefault("CHROMIUM", "chromium-headless-shell");
    if (Shell.tool(browser).isEmpty()) {
      return Optional.of(browser + " is not installed");
    }
    return Files.isDirectory(TESTS.resolve("node_modules"))
        ? Optional.empty()
        : Optional.of("Playwright is not installed");
  }
}
