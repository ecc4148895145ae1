package io.quorate.chaos.cluster;

import io.quorate.harness.local.NodeJvmOptions;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Locates the jar under test: the build's runnable jar, or the file given by {@code
 * -Dquorate.jar=FILE}.
 */
final class ServerJar {
  private ServerJar() {}

  /** Returns the command that starts a node, without the node's own arguments. */
  static List<String> command(
      NodeJvmOptions options, String heap, List<String> jvm, ServerProgram program) {
    var command = new ArrayList<String>();
    if (program.equals(ServerProgram.LAUNCHER)) {
      command.addAll(List.of("env", "JAVA_HOME=" + System.getProperty("java.home")));
      command.add("QUORATE_JVM_OPTS=" + String.join(" ", jvm));
      command.add(locate().resolveSibling("../../" + program.main()).normalize().toString());
      command.addAll(program.arguments());
      return command;
    }
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(options.options());
    command.add("-Xmx" + heap);
    command.addAll(jvm);
    var jar = program.jar().orElseGet(ServerJar::locate);
    command.addAll(options.aotCache(jar));
    var path =
        program.classes().map(more -> jar + File.pathSeparator + more).orElse(jar.toString());
    command.addAll(List.of("-cp", path, program.main()));
    command.addAll(program.arguments());
    return command;
  }

  static Path locate() {
    var given = System.getProperty("quorate.jar");
    if (given != null) {
      return Path.of(given).toAbsolutePath();
    }
    for (var directory = Path.of("").toAbsolutePath();
        directory != null;
        directory = directory.getParent()) {
      var jar = directory.resolve("cli/target/quorate.jar");
      if (Files.exists(jar)) {
        return jar;
      }
    }
    throw new IllegalStateException(
        "cannot find cli/target/quorate.jar in or above "
            + Path.of("").toAbsolutePath()
            + "; run deploy/build/quick first");
  }
}
