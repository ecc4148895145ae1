package io.quorate.chaos.cluster;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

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
}
