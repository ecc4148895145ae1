package io.quorate.bench.peers;

import io.quorate.chaos.Await;
import io.quorate.harness.os.LogFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/**
 * Manages the server processes of a store that Quorate is compared with, and kills them on close.
 * {@link Peer} implementations extend this class. Not thread-safe.
 */
public class ServerProcesses implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final int TAIL = 20;

  private record Started(ProcessBuilder builder, Process process, LogFile log) {
    String lastLines() {
      return log.path() + ":\n" + log.tail(TAIL);
    }
  }

  private final List<Started> servers = new ArrayList<>();

  /**
   * Starts a server process in {@code directory} and redirects its output to {@code server.log}
   * there.
   */
  public void launch(List<String> command, Path directory) throws IOException {
    var log = directory.resolve("server.log");
    var builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    servers.add(new Started(builder, builder.start(), new LogFile(log)));
  }

  /** Starts a killed server again. {@code index} is its position in {@link #processes}. */
  public void relaunch(int index) throws IOException {
    var killed = servers.get(index);
    killed.process().onExit().join();
    servers.set(index, new Started(killed.builder(), killed.builder().start(), killed.log()));
  }

  /**
   * Blocks until {@code condition} holds. An exception from the condition means that it does not
   * hold yet.
   *
   * @throws AssertionError if the condition does not hold within a minute, or if a server process
   *     exits
   */
  public void await(String description, Callable<Boolean> condition) {
    await(description, START_TIMEOUT, condition);
  }

  /** Like {@link #await(String, Callable)}, but with the given timeout. */
  public void await(String description, Duration timeout, Callable<Boolean> condition) {
    Await.until(
        description,
        timeout,
        () -> {
          requireAlive();
          return condition.call();
        },
        () -> servers.stream().map(Started::lastLines).collect(Collectors.joining("\n")));
  }

  /**
   * Throws {@link AssertionError} if a server process has exited. The message includes the last
   * lines of that server's log.
   */
  public void requireAlive() {
    for (var server : servers) {
      if (!server.process().isAlive()) {
        throw new AssertionError(
            "a node exited with %d; last lines of %s"
                .formatted(server.process().exitValue(), server.lastLines()));
      }
    }
  }

  public List<ProcessHandle> processes() {
    return servers.stream().map(server -> server.process().toHandle()).toList();
  }

  /**
   * Kills the servers and their child processes immediately. A clean shutdown is unnecessary
   * because the data is discarded.
   */
  @Override
  public void close() {
    for (var server : servers) {
      var children = server.process().descendants().toList();
      server.process().destroyForcibly().onExit().join();
      children.forEach(ProcessHandle::destroyForcibly);
      children.forEach(child -> child.onExit().join());
    }
    servers.clear();
  }
}
