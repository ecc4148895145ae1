package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code quorate} script in a source tree that has no jar and a failing Maven stub. */
@EnabledOnOs(OS.LINUX) // needs flock
class LauncherTest {
  @TempDir private Path root;

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void reportsThatItWaitsForAnotherBuild() throws Exception {
    var script = Files.copy(Path.of("..", "quorate"), root.resolve("quorate"));
    var maven = Files.writeString(root.resolve("mvn"), "#!/bin/sh\nexit 1\n");
    Files.setPosixFilePermissions(maven, PosixFilePermissions.fromString("rwx------"));
    var builder = new ProcessBuilder("bash", script.toString(), "version");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("PATH", root + ":" + System.getenv("PATH"));

    var otherBuild = new ProcessBuilder("flock", root.toString(), "-c", "echo locked; cat").start();
    Process launcher;
    try (var _ = otherBuild.getOutputStream()) { // closing its input releases the lock
      assertEquals("locked", otherBuild.inputReader().readLine());
      launcher = builder.start();
      var message = String.valueOf(launcher.errorReader().readLine());
      assertTrue(message.contains("waiting for another build"), message);
    }
    assertTrue(String.valueOf(launcher.errorReader().readLine()).contains("building"));
    assertEquals(1, launcher.waitFor());
  }
}
