package io.quorate.harness.local;

import io.quorate.harness.os.Shell;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Starts, finds and signals the operating system processes of local nodes. */
public final class NodeProcess {
  /**
   * The tolerance for comparing process start times, which are accurate only to a clock tick and
   * shift when the wall clock is adjusted.
   */
  private static final long START_TIME_TOLERANCE_MS = 2_000;

  /** The environment variables that configure the CLI and must not be passed to nodes. */
  private static final List<String> CLI_VARIABLES =
      List.of("QUORATE_ENDPOINTS", NodeJvmOptions.OVERRIDE_VARIABLE);

  /** The index of the thread count in {@code /proc/PID/stat}, relative to the state field. */
  private static final int THREAD_COUNT_FIELD = 17;

  private NodeProcess() {}

  /**
   * Starts the node in its own session, so that it does not receive Ctrl-C from the caller's
   * terminal.
   */
  static LocalNode start(LocalNode node, Map<String, String> environment) throws IOException {
    var jvm = NodeJvmOptions.selectedBy(environment);
    var command = new ArrayList<>(detached());
    command.addAll(jvm.command(environment));
    command.addAll(List.of("--config", node.config().toString()));
    var settings = new HashMap<>(environment);
    settings
        .keySet()
        .removeIf(name -> !name.startsWith("QUORATE_") || CLI_VARIABLES.contains(name));
    var process =
        builder(command, jvm, settings, node.log()).directory(node.directory().toFile()).start();
    var startedMs = startMs(process.toHandle());
    return node.running(process.pid(), startedMs);
  }

  /**
   * Returns a builder for a node's process that appends all output to {@code log}. Inherited {@code
   * QUORATE_*} variables are removed, because the node would read them as settings.
   *
   * @param jvm the options that supply the default environment variables
   * @param variables environment variables to add
   */
  public static ProcessBuilder builder(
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
  public static Optional<ProcessHandle> find(LocalNode node) {
    if (node.pid() == 0) return Optional.empty();
    return ProcessHandle.of(node.pid())
        .filter(ProcessHandle::isAlive)
        .filter(process -> belongsTo(node, process));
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
        || commandLine(process.pid()).contains(node.config().toString());
  }

  /**
   * Returns whether the process is still running. A zombie that its parent has not yet reaped does
   * not count.
   */
  static boolean exists(ProcessHandle process) {
    return process.isAlive() && !isZombie(process.pid());
  }

  /** Returns whether the process is suspended by SIGSTOP, as after {@code quorate pause}. */
  static boolean isPaused(ProcessHandle process) {
    return stat(process.pid()).getFirst().equals("T");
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

  /** Returns the command line of a process, or an empty list if {@code /proc} is unavailable. */
  private static List<String> commandLine(long pid) {
    try {
      var bytes = Files.readAllBytes(Path.of("/proc", Long.toString(pid), "cmdline"));
      return bytes.length == 0
          ? List.of()
          : List.of(new String(bytes, StandardCharsets.UTF_8).split("\0"));
    } catch (IOException e) {
      // The command line is unreadable if the process has exited or belongs to another user.
      return List.of();
    }
  }

  private static long startMs(ProcessHandle process) {
    return process.info().startInstant().map(java.time.Instant::toEpochMilli).orElse(0L);
  }

  /**
   * Sends a signal such as STOP or CONT with the shell's built-in {@code kill}. Java can only
   * terminate processes, and minimal systems have no {@code kill} program.
   */
  public static void signal(String name, ProcessHandle process) {
    Shell.run("sh", "-c", "kill -s " + name + " " + process.pid());
  }
}
