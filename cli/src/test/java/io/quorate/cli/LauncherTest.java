package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the launcher script with stubs in place of Maven and Java. */
@Tag("integration") // needs Linux
class LauncherTest {
  @TempDir private Path root;

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void reportsThatItWaitsForAnotherBuild() throws Exception {
    var builder = sourceTree("exit 1");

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

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void showsTheStepsAndErrorsOfTheBuild() throws Exception {
    var builder =
        sourceTree(
            """
            echo '[INFO] Scanning for projects...'
            echo '[INFO] --- maven-compiler-plugin:3.16.0:compile (default-compile) @ quorate-proto ---'
            echo '[INFO] --- compiler:3.16.0:compile (default-compile) @ quorate-server ---'
            echo '[ERROR] cannot find symbol'
            exit 1
            """);

    var launcher = builder.start();
    assertLinesMatch(
        List.of(
            "quorate: building.*",
            ".* s] compiling proto",
            ".* s] compiling server",
            "[ERROR] cannot find symbol",
            ".* the build failed.*"),
        launcher.errorReader().lines().toList());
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
      copyBuildFiles();
      Files.createFile(Files.createDirectories(root.resolve("cli/target")).resolve("quorate.jar"));
      Files.createFile(root.resolve("cli/target/build-stamp"));
      writeScript(runtime.resolve("bin/javac"), "");
      Files.writeString(runtime.resolve("release"), "JAVA_VERSION=25\n");
    }
    // As the short-lived JVM, the stub prints an option if it receives _JAVA_OPTIONS only as input.
    writeScript(
        runtime.resolve("bin/java"),
        """
        case "$*/$_JAVA_OPTIONS/$QUORATE_JVM_OPTS" in
          *LauncherOptions*//*-Dlast) echo -Dderived ;;
          *LauncherOptions*) ;;
          *) printf '%s\\n' "$@" ;;
        esac
        """);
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

  /** Returns a command that runs the launcher in an unbuilt source tree, with the given Maven. */
  private ProcessBuilder sourceTree(String mavenScript) throws IOException {
    var script = Files.copy(Path.of("..", "quorate"), root.resolve("quorate"));
    copyBuildFiles();
    writeScript(root.resolve("mvn"), mavenScript);
    var builder = new ProcessBuilder("bash", script.toString(), "version");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("PATH", root + ":" + System.getenv("PATH"));
    return builder;
  }

  private void copyBuildFiles() throws IOException {
    for (var file :
        List.of("pom.xml", "cli/pom.xml", "deploy/build/jdk.sh", "deploy/build/quick")) {
      Files.createDirectories(root.resolve(file).getParent());
      Files.copy(Path.of("..", file), root.resolve(file));
    }
    Files.createDirectories(root.resolve("cli/src/main"));
  }

  private static void writeScript(Path file, String commands) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + commands);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }
}
