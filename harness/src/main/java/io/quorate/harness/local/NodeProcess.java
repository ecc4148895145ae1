package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.os.Shell;
import io.quorate.harness.text.DurationFormat;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The operating system process of a node, for {@code quorate up}, the test kit and the chaos tests.
 * It is either a child of this JVM, or was started by an earlier command and found by its PID.
 * Closing it kills the process.
 */
public final class NodeProcess implements AutoCloseable {
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The tolerance for comparing process start times, which are accurate only to a clock tick and
   * shift when the wall clock is adjusted.
   */
  private static final long START_TIME_TOLERANCE_MS = 2_000;

  /** An environment variable that configures the CLI and must not be passed to nodes. */
  private static final String ENDPOINTS_VARIABLE = "QUORATE_ENDPOINTS";

  /** The index of the thread count in {@code /proc/PID/stat}, relative to the state field. */
  private static final int THREAD_COUNT_FIELD = 17;

  private final ProcessHandle handle;

  /** The process if this JVM started it. Only a parent can read the exit code. */
  private final @Nullable Process child;

  private NodeProcess(ProcessHandle handle, @Nullable Process child) {
    this.handle = handle;
    this.child = child;
  }

  /**
   * Starts the node in its own session, so that it does not receive Ctrl-C from the caller's
   * terminal.
   */
  static LocalNode start(LocalNode node, Map<String, String> environment) throws IOException {
    var jvm = NodeJvmOptions.selectedBy(environment);
    var command = new ArrayList<>(detached());
    command.addAll(jvm.command(environment, node.libraries()));
    command.addAll(List.of("--config", node.config().toString()));
    var variables = new HashMap<>(environment);
    variables.remove(ENDPOINTS_VARIABLE);
    var process =
        builder(command, jvm, variables, node.log()).directory(node.directory().toFile()).start();
    var startedMs = startMs(process.toHandle());
    return node.running(process.pid(), startedMs);
  }

  /**
   * Starts a command that runs a node, and appends all output to {@code log}. Inherited {@code
   * QUORATE_*} variables are removed, because the node would read them as settings.
   *
   * @param jvm the options that supply the default environment variables
   * @param variables environment variables to add
   */
  public static NodeProcess start(
      List<String> command, NodeJvmOptions jvm, Map<String, String> variables, Path log) {
    try {
      var process = builder(command, jvm, variables, log).start();
      return new NodeProcess(process.toHandle(), process);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ProcessBuilder builder(
      List<String> command, NodeJvmOptions jvm, Map<String, String> variables, Path log) {
    var builder =
        new ProcessBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_"));
    jvm.environment().forEach(builder.environment()::putIfAbsent);
    builder.environment().putAll(variables);
    return builder;
  }

  /**
   * Returns a command prefix that detaches a process, so that it does not receive Ctrl-C from the
   * caller's terminal.
   */
  public static List<String> detached() {
    for (var directory : List.of("/usr/bin", "/bin")) {
      var setsid = Path.of(directory, "setsid");
      if (Files.isExecutable(setsid)) return List.of(setsid.toString());
    }
    // Ignore SIGHUP and SIGINT, much as nohup does. The signals stay ignored after exec, and the
    // JVM does not install handlers for them.
    return List.of("/bin/sh", "-c", "trap '' HUP INT; exec \"$@\"", "sh");
  }

  /**
   * Returns the node's process, or empty if the node is not running. Never returns an unrelated
   * process that has reused the PID.
   */
  public static Optional<NodeProcess> find(LocalNode node) {
    if (node.pid() == 0) return Optional.empty();
    return ProcessHandle.of(node.pid())
        .filter(ProcessHandle::isAlive)
        .filter(process -> belongsTo(node, process))
        .map(process -> new NodeProcess(process, null));
  }

  /**
   * Returns whether the process belongs to the node, judging by the process's start time or command
   * line. The command line alone is not enough, because it can be empty or truncated while {@code
   * setsid} replaces itself with the JVM.
   */
  private static boolean belongsTo(LocalNode node, ProcessHandle process) {
    if (isZombie(process.pid())) return false;
    return (node.startedMs() != 0
            && Math.abs(startMs(process) - node.startedMs()) < START_TIME_TOLERANCE_MS)
        || procList(process.pid(), "cmdline").contains(node.config().toString());
  }

  private static boolean isZombie(long pid) {
    var stat = stat(pid);
    // The main thread can become a zombie while other threads are still running and holding the
    // ports.
    return stat.getFirst().equals("Z") && Integer.parseInt(stat.get(THREAD_COUNT_FIELD)) <= 1;
  }

  /**
   * Returns the fields of {@code /proc/PID/stat}, starting with the state. Returns a single empty
   * string if the file cannot be read.
   */
  private static List<String> stat(long pid) {
    try {
      var stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
      // The format is "PID (NAME) STATE ...", and NAME may contain any character.
      return List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
    } catch (IOException e) {
      return List.of("");
    }
  }

  /** Returns the environment of the process, or an empty map if {@code /proc} is unavailable. */
  Map<String, String> environment() {
    var variables = new HashMap<String, String>();
    for (var entry : procList(pid(), "environ")) {
      var parts = entry.split("=", 2);
      if (parts.length == 2) variables.put(parts[0], parts[1]);
    }
    return variables;
  }

  /** Returns the NUL-separated entries of {@code /proc/PID/FILE}, or none if it is unreadable. */
  private static List<String> procList(long pid, String file) {
    try {
      var bytes = Files.readAllBytes(Path.of("/proc", Long.toString(pid), file));
      return bytes.length == 0
          ? List.of()
          : List.of(new String(bytes, StandardCharsets.UTF_8).split("\0"));
    } catch (IOException e) {
      // The file is unreadable if the process has exited or belongs to another user.
      return List.of();
    }
  }

  private static long startMs(ProcessHandle process) {
    return process.info().startInstant().map(java.time.Instant::toEpochMilli).orElse(0L);
  }

  public long pid() {
    return handle.pid();
  }

  /**
   * Returns whether the process is still running. A zombie that its parent has not yet reaped does
   * not count.
   */
  public boolean isAlive() {
    return child != null ? child.isAlive() : handle.isAlive() && !isZombie(pid());
  }

  /** Returns the exit code, or empty if the process is running or this JVM did not start it. */
  public OptionalInt exitCode() {
    return child == null || child.isAlive()
        ? OptionalInt.empty()
        : OptionalInt.of(child.exitValue());
  }

  /** Suspends the process with SIGSTOP. Its connections stay open, but it stops responding. */
  public void pause() {
    signal("STOP");
  }

  public void resume() {
    signal("CONT");
  }

  boolean isPaused() {
    return stat(pid()).getFirst().equals("T");
  }

  /** Makes the JVM append a thread dump to its log, without waiting for it. */
  public void requestThreadDump() {
    signal("QUIT");
  }

  /** Requests a clean shutdown with SIGTERM, without waiting for it. */
  public void terminate() {
    handle.destroy();
    try {
      // A paused process cannot handle SIGTERM.
      resume();
    } catch (HarnessException e) {
      if (handle.isAlive() && !isZombie(pid())) throw e;
    }
  }

  /**
   * Kills the process with SIGKILL and waits for it to exit. Unlike after a power cut, data that
   * the process has written but not fsynced still reaches the disk.
   */
  public void kill() {
    killWithoutWaiting();
    requireExit(KILL_TIMEOUT);
  }

  public void killWithoutWaiting() {
    handle.destroyForcibly();
  }

  /**
   * Waits for a process that this JVM started to exit, and returns its exit code.
   *
   * @throws HarnessException if the process is still running after the timeout
   */
  public int awaitExit(Duration timeout) {
    requireExit(timeout);
    return exitCode().orElseThrow();
  }

  private void requireExit(Duration timeout) {
    try {
      if (waitFor(timeout)) return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw HarnessException.failed("interrupted while waiting for process " + pid() + " to exit");
    }
    throw HarnessException.failed(
        "process %d did not exit within %s".formatted(pid(), DurationFormat.of(timeout)));
  }

  /** Returns whether the process exits within the timeout. */
  boolean waitFor(Duration timeout) throws InterruptedException {
    if (child != null) return child.waitFor(timeout);
    // For a process that is not a child of this JVM, onExit() also polls, but more slowly, and it
    // would wait indefinitely for a zombie that has not been reaped.
    var deadline = System.nanoTime() + timeout.toNanos();
    while (isAlive()) {
      if (System.nanoTime() >= deadline) return false;
      Thread.sleep(5);
    }
    return true;
  }

  /**
   * Sends a signal with the shell's built-in {@code kill}. Java can only terminate processes, and
   * minimal systems have no {@code kill} program.
   */
  private void signal(String name) {
    Shell.run("sh", "-c", "kill -s " + name + " " + pid());
  }

  @Override
  public void close() {
    kill();
  }
}
