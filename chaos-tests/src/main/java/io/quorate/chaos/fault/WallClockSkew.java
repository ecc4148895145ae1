package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Skews the wall clocks of individual running nodes by preloading a library ({@code
 * lab/skewclock.c}) into their JVMs. Monotonic clocks and timed waits are not affected.
 */
public final class WallClockSkew {
  private final Path directory;
  private final Path library;

  private WallClockSkew(Path directory, Path library) {
    this.directory = directory;
    this.library = library;
  }

  /** Compiles the clock-skewing library ({@code lab/skewclock.c}) into {@code directory}. */
  public static WallClockSkew compile(Path directory) throws IOException {
    Files.createDirectories(directory);
    var library = directory.resolve("skewclock.so").toAbsolutePath();
    Shell.run(
        "gcc",
        "-O2",
        "-shared",
        "-fPIC",
        "-o",
        library.toString(),
        Path.of("lab", "skewclock.c").toAbsolutePath().toString(),
        "-ldl");
    return new WallClockSkew(directory, library);
  }

  /**
   * Adds the environment variables that preload the clock-skewing library into a node's process.
   * Pass a reference to this method to {@code ClusterBuilder.environment}.
   */
  public Map<String, String> environment(Map<String, String> given) {
    var node = given.getOrDefault("NODE", "");
    write(file(node), Duration.ZERO);
    var variables = new HashMap<>(given);
    variables.put("LD_PRELOAD", library.toString());
    variables.put("SKEW_FILE", file(node).toString());
    return variables;
  }

  /** Sets the node's wall clock to run {@code offset} ahead of real time. */
  public void set(ClusterNode node, Duration offset) {
    write(file(node.name()), offset);
  }

  private Path file(String node) {
    return directory.resolve(node + ".skew").toAbsolutePath();
  }

  private static void write(Path file, Duration offset) {
    var bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    bytes.putLong(offset.toMillis()).flip();
    try (var channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.write(bytes, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
