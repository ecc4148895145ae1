package io.quorate.chaos.cluster;

import io.quorate.harness.local.NodeJvmOptions;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The program that the nodes of a cluster run: the standard server, or a test program that wires
 * the server differently.
 *
 * @param jar the server jar, or empty for the jar under test
 * @param classes an extra class path entry that contains the main class, or empty if the server jar
 *     contains it
 * @param arguments the arguments that precede the server's own arguments
 */
public record ServerProgram(
    Optional<Path> jar, Optional<Path> classes, String main, List<String> arguments) {
  public static final ServerProgram RELEASED =
      new ServerProgram(Optional.empty(), Optional.empty(), "io.quorate.server.Main", List.of());

  /**
   * The {@code ./quorate server} script, which chooses the JVM options and the heap size itself.
   */
  static final ServerProgram LAUNCHER =
      new ServerProgram(Optional.empty(), Optional.empty(), "quorate", List.of("server"));

  public ServerProgram {
    arguments = List.copyOf(arguments);
  }

  /**
   * Returns a program that runs the unmodified server from the given jar, such as the jar of an
   * earlier version.
   */
  public static ServerProgram of(Path jar) {
    return new ServerProgram(Optional.of(jar), Optional.empty(), RELEASED.main, List.of());
  }

  /**
   * Returns the command that starts a node, without the node's own arguments.
   *
   * @param heap the maximum heap size, which the launcher script ignores
   * @param jvm additional JVM options
   */
  List<String> command(String heap, List<String> jvm) {
    var command = new ArrayList<String>();
    if (equals(LAUNCHER)) {
      command.addAll(List.of("env", "JAVA_HOME=" + System.getProperty("java.home")));
      command.add("QUORATE_JVM_OPTS=" + String.join(" ", jvm));
      command.add(jarUnderTest().resolveSibling("../../" + main).normalize().toString());
    } else {
      var additions = Stream.concat(Stream.of("-Xmx" + heap), jvm.stream()).toList();
      var classPath =
          jar.orElseGet(ServerProgram::jarUnderTest)
              + classes.map(more -> File.pathSeparator + more).orElse("");
      command.addAll(jvmOptions().command(additions, classPath, main));
    }
    command.addAll(arguments);
    return command;
  }

  NodeJvmOptions jvmOptions() {
    return equals(LAUNCHER) ? NodeJvmOptions.PRODUCTION : NodeJvmOptions.LOCAL;
  }

  /** Returns the build's runnable jar, or the file given by {@code -Dquorate.jar=FILE}. */
  static Path jarUnderTest() {
    var given = System.getProperty("quorate.jar");
    if (given != null) return Path.of(given).toAbsolutePath();
    var start = Path.of("").toAbsolutePath();
    for (var directory = start; directory != null; directory = directory.getParent()) {
      var built = directory.resolve("cli/target/quorate.jar");
      if (Files.exists(built)) return built;
    }
    throw new IllegalStateException(
        "cannot find cli/target/quorate.jar in or above "
            + start
            + "; run deploy/build/quick first");
  }
}
