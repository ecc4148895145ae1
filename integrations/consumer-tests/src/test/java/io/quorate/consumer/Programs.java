package io.quorate.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs Maven and applications. A program's output goes to a file in its working directory. */
final class Programs {
  private static final String OUTPUT = "output.log";

  private Programs() {}

  static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  static String java17() throws IOException {
    String home = System.getenv("JAVA17_HOME");
    if (home != null) return Path.of(home, "bin", "java").toString();
    try (var jdks = Files.newDirectoryStream(Path.of("/usr/lib/jvm"))) {
      for (Path jdk : jdks) {
        Path release = jdk.resolve("release");
        if (Files.exists(release) && Files.readString(release).contains("JAVA_VERSION=\"17")) {
          return jdk.resolve("bin/java").toString();
        }
      }
    }
    throw new AssertionError(
        "JDK 17 was not found in /usr/lib/jvm; install it, or set JAVA17_HOME");
  }

  static void maven(Path project, String... arguments) throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("maven.home"), "bin", "mvn").toString());
    command.addAll(List.of("--batch-mode", "--quiet"));
    command.add("-Dmaven.repo.local=" + System.getProperty("maven.repo.local"));
    command.addAll(List.of(arguments));
    run(project, command);
  }

  /** Runs a program that must succeed. */
  static void run(Path directory, List<String> command) throws IOException, InterruptedException {
    Process process = start(directory, command.toArray(String[]::new));
    try {
      int status = process.waitFor();
      assertThat(status).as("%s", output(directory)).isZero();
    } finally {
      process.destroy();
    }
  }

  static Process start(Path directory, String... command) throws IOException {
    var builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(OUTPUT).toFile());
    String options = System.getenv().getOrDefault("MAVEN_OPTS", "");
    builder.environment().put("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 " + options);
    return builder.start();
  }

  static String output(Path directory) throws IOException {
    return Files.readString(directory.resolve(OUTPUT));
  }
}
