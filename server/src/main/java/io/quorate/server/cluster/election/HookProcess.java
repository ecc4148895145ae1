package io.quorate.server.cluster.election;

import io.quorate.server.api.Deadline;
import io.quorate.server.logging.OutputCapture;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One execution of an operator-configured shell command, which inherits the node's standard output
 * and error. If the log is in JSON format, the command's output is logged instead. Not thread-safe.
 */
final class HookProcess {
  private static final Logger LOG = LoggerFactory.getLogger(HookProcess.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final String setting;
  private final Process process;
  private final Deadline deadline = Deadline.after(TIMEOUT);

  private HookProcess(String setting, Process process) {
    this.setting = setting;
    this.process = process;
  }

  /**
   * Starts the command with {@code /bin/sh}.
   *
   * @param setting the name of the setting that holds the command, for the log
   * @return empty if the command is empty or could not be started
   */
  static Optional<HookProcess> start(
      String setting, String command, Map<String, String> environment) {
    if (command.isEmpty()) {
      return Optional.empty();
    }
    ProcessBuilder shell =
        new ProcessBuilder("/bin/sh", "-c", command)
            .inheritIO()
            .redirectInput(new File("/dev/null"));
    shell.environment().putAll(environment);
    boolean captured = OutputCapture.isEnabled();
    if (captured) {
      shell.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.PIPE);
    }
    try {
      Process process = shell.start();
      if (captured) {
        OutputCapture.follow("hook", process.getInputStream());
      }
      return Optional.of(new HookProcess(setting, process));
    } catch (IOException e) {
      LOG.warn("{} could not be started", setting, e);
      return Optional.empty();
    }
  }

  /**
   * Returns whether the command has finished, and logs the result if so. Kills the command if it
   * has timed out.
   */
  boolean poll() {
    if (process.isAlive()) {
      if (!deadline.isPast()) {
        return false;
      }
      kill("it timed out after " + TIMEOUT.toSeconds() + " s");
    } else if (process.exitValue() != 0) {
      LOG.warn("{} failed with exit code {}", setting, process.exitValue());
    } else {
      LOG.info("{} succeeded", setting);
    }
    return true;
  }

  /** Blocks until the command exits or times out. */
  void await() throws InterruptedException {
    while (!poll()) {
      process.waitFor(deadline.remaining());
    }
  }

  /** Kills the command and its descendants if the command is still running. */
  void kill(String reason) {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      // Kill the shell before its children, so that it cannot start new ones.
      process.destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
      LOG.warn("{} was killed because {}", setting, reason);
    }
  }
}
