package io.quorate.cli.lock;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.EmptyArgumentCheck;
import io.quorate.client.DistributedLock;
import io.quorate.client.LockLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.Results;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "run",
    showEndOfOptionsDelimiterInUsageHelp = true,
    description = {
      "Runs a command while holding a distributed lock.",
      "Waits for the lock, runs COMMAND with QUORATE_FENCING_TOKEN set, releases the lock, and"
          + " returns the exit code of COMMAND. If the lock is lost, stops COMMAND and its"
          + " descendants and exits with code 4.",
      "Without COMMAND, prints the fencing token and holds the lock until interrupted."
    },
    footer = {
      "",
      "Examples:",
      "  quorate lock run locks/migration -- ./migrate.sh",
      "  quorate lock run locks/report --no-wait -- make report"
    })
final class LockRunCommand extends LockHoldingCommand {
  private static final Duration DEFAULT_KILL_AFTER = Duration.ofSeconds(2);

  /** The exit code with which shells report a command that cannot be run. */
  private static final int CANNOT_RUN = 127;

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the lock.")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "Program to run, and its arguments.")
  @EmptyArgumentCheck.Allowed
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--kill-after",
      paramLabel = "DURATION",
      description =
          "Time between SIGTERM and SIGKILL when stopping COMMAND (default: the grace period if"
              + " renewals have failed, and otherwise 2s).")
  private @Nullable Duration killAfter;

  @Override
  protected int run(QuorateClient client) throws IOException, ExecutionException {
    if (!command.isEmpty() && command.getFirst().isEmpty()) {
      throw usage("COMMAND must not be empty; check for an unset shell variable");
    }
    requireEncodableArguments();
    return hold(
        name,
        (ttl, wait) ->
            client.locks().withTtl(ttl).withGracePeriod(gracePeriod()).tryAcquire(name, wait),
        (lock, lost, signals) -> {
          if (!command.isEmpty()) return runCommand(lock, lost);
          if (output().json()) {
            output()
                .document(
                    json(name, new Results.LockHolder("", lock.fencingToken(), lock.leaseId())));
          } else {
            output().line("acquired " + name + ", fencing token " + lock.fencingToken());
          }
          return awaitSignal(lost, signals);
        });
  }

  /** The JVM would silently pass a question mark for each character that the locale lacks. */
  private void requireEncodableArguments() {
    var encoder = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8")).newEncoder();
    for (var argument : command) {
      if (!encoder.canEncode(argument)) {
        throw usage("cannot pass '" + argument + "' to COMMAND in this locale; set LC_ALL=C.UTF-8");
      }
    }
  }

  private int runCommand(DistributedLock lock, CompletableFuture<LockLoss> lost)
      throws InterruptedException, ExecutionException {
    if (Thread.interrupted()) throw new InterruptedException();
    if (!lock.isHeld()) throw lockLost(lost.get().message() + "; the command was not started");
    var process = start(lock);
    try {
      CompletableFuture.anyOf(process.onExit(), lost).get();
      if (lock.isHeld()) return process.exitValue();
      var fate = process.isAlive() ? "was stopped" : "had exited with code " + process.exitValue();
      throw lockLost(lost.get().message() + "; the command " + fate);
    } finally {
      var expired = lost.isDone() && lost.join().reason() == LockLoss.Reason.EXPIRED;
      var killDelay = expired ? gracePeriod() : DEFAULT_KILL_AFTER;
      if (process.isAlive()) ProcessTree.stop(process, killAfter == null ? killDelay : killAfter);
    }
  }

  private Process start(DistributedLock lock) {
    var builder = new ProcessBuilder(command).inheritIO();
    builder.environment().put("QUORATE_FENCING_TOKEN", Long.toString(lock.fencingToken()));
    try {
      return builder.start();
    } catch (IOException e) {
      throw CommandFailure.of(CANNOT_RUN, "CANNOT_RUN", String.valueOf(e.getMessage()));
    }
  }

  /** Stops a process together with its descendants. */
  static final class ProcessTree {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private ProcessTree() {}

    /**
     * Sends SIGTERM to the whole tree, and SIGKILL to what remains after the grace period. Blocks
     * until the root has exited, even if the thread is interrupted.
     */
    static void stop(Process root, Duration grace) {
      // A process is no longer a descendant once its parent has exited, so remember all of them.
      Set<ProcessHandle> tree = new LinkedHashSet<>(List.of(root.toHandle()));
      refresh(tree);
      tree.forEach(ProcessHandle::destroy);
      long start = System.nanoTime();
      while (!tree.isEmpty() && grace.compareTo(Duration.ofNanos(System.nanoTime() - start)) > 0) {
        Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
        refresh(tree);
      }
      tree.forEach(ProcessHandle::destroyForcibly);
      root.onExit().join();
    }

    private static void refresh(Set<ProcessHandle> tree) {
      tree.removeIf(process -> !process.isAlive());
      Set<ProcessHandle> found = new LinkedHashSet<>();
      for (ProcessHandle process : tree) {
        if (!found.contains(process)) process.descendants().forEach(found::add);
      }
      tree.addAll(found);
    }
  }
}
