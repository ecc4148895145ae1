package io.quorate.harness.fault;

import io.quorate.harness.local.NodeProcess;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A separate shell process that reverts an injected fault if the process that injected it cannot.
 * The watchdog acts within a second after that process exits for any reason. It also acts when the
 * fault has lasted well beyond its maximum duration.
 */
final class FaultRevertWatchdog {
  private static final Duration MARGIN = Duration.ofSeconds(30);

  // Arguments: $1 is the timeout in seconds, $2 the PID to watch, $3 the command that reverts the
  // fault.
  private static final String SCRIPT =
      "i=0; while [ $i -lt $1 ] && kill -0 $2 2>/dev/null; do sleep 1; i=$((i+1)); done; eval"
          + " \"$3\"";

  private final Process process;

  private FaultRevertWatchdog(Process process) {
    this.process = process;
  }

  /**
   * Starts a watchdog for the current process. The watchdog outlives this process and its terminal.
   *
   * @param undo a shell command that reverts the fault and is harmless if the fault is not active
   */
  static FaultRevertWatchdog start(String undo, Duration maxDuration) throws IOException {
    return start(undo, maxDuration, ProcessHandle.current());
  }

  /**
   * Starts a watchdog that runs the {@code undo} shell command if the given process exits or the
   * fault lasts well beyond {@code maxDuration}.
   */
  static FaultRevertWatchdog start(String undo, Duration maxDuration, ProcessHandle watched)
      throws IOException {
    var command = new ArrayList<>(NodeProcess.detached());
    command.addAll(List.of("/bin/sh", "-c", SCRIPT, "quorate-drill-guard"));
    command.add(Long.toString(maxDuration.plus(MARGIN).toSeconds()));
    command.add(Long.toString(watched.pid()));
    command.add(undo);
    var devNull = new File("/dev/null");
    return new FaultRevertWatchdog(
        new ProcessBuilder(command)
            .directory(new File("/"))
            .redirectInput(devNull)
            .redirectOutput(ProcessBuilder.Redirect.to(devNull))
            .redirectError(ProcessBuilder.Redirect.to(devNull))
            .start());
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /**
   * Stops the watchdog without letting it run its undo command. Call this method after the fault
   * has been reverted.
   */
  void release() {
    var children = process.descendants().toList();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
  }
}
