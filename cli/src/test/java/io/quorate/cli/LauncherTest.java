package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the launcher script with stubs in place of Maven and Java. */
@EnabledOnOs(OS.LINUX) // needs flock
class LauncherTest {
  @TempDir private Path root;

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void reportsThatItWaitsForAnotherBuild() throws Exception {
    var script = Files.copy(Path.of("..", "quorate"), root.resolve("quorate"));
    Files.createFile(root.resolve("pom.xml"));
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

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void passesAllJvmOptionsToTheServer(boolean installed) throws Exception {
    var directory = Files.createDirectories(installed ? root.resolve("bin") : root);
    var script = Files.copy(Path.of("..", "quorate"), directory.resolve("quorate"));
    var runtime = Files.createDirectories(root.resolve(installed ? "lib/quorate/runtime" : "jdk"));
    if (!installed) {
      Files.createFile(root.resolve("pom.xml"));
      Files.createFile(Files.createDirectories(root.resolve("cli/target")).resolve("quorate.jar"));
      Files.writeString(runtime.resolve("release"), "JAVA_VERSION=25\n");
    }
    // As the short-lived JVM, the stub prints an option if it receives _JAVA_OPTIONS only as input.
    var java =
        Files.writeString(
            Files.createDirectory(runtime.resolve("bin")).resolve("java"),
            """
            #!/bin/sh
            case "$*/$_JAVA_OPTIONS/$QUORATE_JVM_OPTS" in
              *LauncherOptions*//*-Dlast) echo -Dderived ;;
              *LauncherOptions*) ;;
              *) printf '%s\\n' "$@" ;;
            esac
            """);
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    var builder = new ProcessBuilder("bash", script.toString(), "server");
    // An installation must use its own runtime.
    builder
        .environment()
        .put("JAVA_HOME", installed ? System.getProperty("java.home") : runtime.toString());
    builder.environment().put("QUORATE_JVM_OPTS", "-Dfirst\n  -Dsecond\n");
    builder.environment().put("_JAVA_OPTIONS", "-Dlast");

    try (var output = builder.start().inputReader()) {
      var arguments = output.lines().toList();
      assertTrue(
          arguments.containsAll(List.of("-Dderived", "-Dfirst", "-Dsecond")), arguments::toString);
    }
  }
}
