package io.quorate.chaos.cluster;

import io.quorate.harness.local.NodeJvmOptions;
import io.quorate.harness.local.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A running server process. Closing this object kills the process if it is still alive. */
public final class ServerProcess implements AutoCloseable {
  private final Process process;

  private ServerProcess(Process process) {
    this.process = process;
  }

  /** Starts {@code command} and appends all of its output to {@code log}. */
  static ServerProcess start(
      List<String> command, NodeJvmOptions jvm, Map<String, String> environment, Path log) {
    try {
      return new ServerProcess(NodeProcess.builder(command, jvm, environment, log).start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean isAlive() {
    return process.isAlive();
  }

  public long pid() {
    return process.pid();
  }

  /** Sends a signal by name, such as STOP, CONT or TERM. */
  void signal(String name) {
    NodeProcess.signal(name, process.toHandle());
  }

  /**
   * Kills the process immediately with SIGKILL. Unlike after a power cut, data that the process has
   * written but not fsynced still reaches the disk.
   */
  void kill() {
    process.destroyForcibly();
    awaitExit(Duration.ofSeconds(30));
  }

  /**
   * Blocks until the process exits, and returns its exit code.
   *
   * @throws AssertionError if the process is still running after the timeout
   */
  public int awaitExit(Duration timeout) {
    try {
      if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError(
            "process " + process.pid() + " is still running after " + timeout.toMillis() + " ms");
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for process " + process.pid(), e);
    }
  }

  String state() {
    return process.isAlive() ? "running" : "exited with " + process.exitValue();
  }

  @Override
  public void close() {
    kill();
  }
}
