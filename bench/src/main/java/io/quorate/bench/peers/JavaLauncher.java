package io.quorate.bench.peers;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Helpers for running a Java-based store from its own jars on the current JDK. */
public final class JavaLauncher {
  private JavaLauncher() {}

  /**
   * Returns a {@code java} command line whose class path contains the jars of the given store. The
   * caller appends the main class.
   */
  public static List<String> command(Peer peer, List<String> flags) {
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(flags);
    command.add("-cp");
    command.add(
        jars(peer).stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)));
    return command;
  }

  /**
   * Returns the version of one of the given store's libraries, taken from the jar's file name,
   * {@code artifact-VERSION.jar}.
   */
  public static String version(Peer peer, String artifact) {
    return jars(peer).stream()
        .map(jar -> jar.getFileName().toString())
        .filter(name -> name.matches(artifact + "-\\d.*\\.jar"))
        .map(name -> name.substring(artifact.length() + 1, name.length() - ".jar".length()))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no jar " + artifact + " in " + jars(peer)));
  }

  private static List<Path> jars(Peer peer) {
    if (peer.getClass().getClassLoader() instanceof StoreLoader loader) return loader.jars();
    throw new IllegalArgumentException(peer.name() + " was not loaded from a separate class path");
  }
}
