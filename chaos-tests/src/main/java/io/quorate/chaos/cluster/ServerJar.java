package io.quorate.chaos.cluster;

import io.quorate.harness.local.NodeJvm;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The program under test: the runnable jar of the build, or {@code -Dquorate.jar=FILE}. */
final class ServerJar {
  private ServerJar() {}

  /** The command line up to the arguments of a node, with the options of {@code quorate up}. */
  static List<String> command(String heap, List<String> jvm, ServerProgram program) {
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(NodeJvm.options());
    command.add("-Xmx" + heap);
    command.addAll(jvm);
    var jar = program.jar().orElseGet(ServerJar::locate);
    command.addAll(NodeJvm.aotCache(jar));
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
    for (var folder = Path.of("").toAbsolutePath(); folder != null; folder = folder.getParent()) {
      var jar = folder.resolve("cli/target/quorate.jar");
      if (Files.exists(jar)) {
        return jar;
      }
    }
    throw new IllegalStateException(
        "no cli/target/quorate.jar above " + Path.of("").toAbsolutePath() + ": mvn package first");
  }
}
