package io.quorate.harness.fault;

import io.quorate.harness.local.NodeProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Starves all nodes of a local cluster of CPU time by running busy processes next to them. Each
 * process has its own session, as the nodes do, because Linux may share the CPUs among sessions.
 */
public final class CpuStarvationFault implements Fault {
  private static final int PROCESSES_PER_CPU = 6;

  // Spins until the process $1 has exited, and for at most a minute of CPU time.
  private static final String SCRIPT = "ulimit -t 60; while kill -0 $1; do :; done";

  private final String leader;
  private final List<Process> processes = new CopyOnWriteArrayList<>();

  /** Creates the fault, which a report attributes to the leader. */
  public CpuStarvationFault(String leader) {
    this.leader = leader;
  }

  @Override
  public String node() {
    return leader;
  }

  @Override
  public void inject() throws IOException {
    var command = new ArrayList<>(NodeProcess.detached());
    command.addAll(List.of("/bin/sh", "-c", SCRIPT, "quorate-drill-load"));
    command.add(Long.toString(ProcessHandle.current().pid()));
    var builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    for (int i = 0; i < PROCESSES_PER_CPU * Runtime.getRuntime().availableProcessors(); i++) {
      processes.add(builder.start());
    }
  }

  @Override
  public void undo() {
    processes.forEach(Process::destroyForcibly);
  }

  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public boolean endsLeadership() {
    return false;
  }

  @Override
  public Duration linger() {
    return Duration.ofSeconds(20);
  }
}
