package io.quorate.cli.lock;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.CancelledException;
import io.quorate.client.DistributedLock;
import io.quorate.client.LockHolder;
import io.quorate.client.LockLoss;
import io.quorate.client.QuorateException;
import io.quorate.command.Limits;
import io.quorate.harness.text.DurationFormat;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class for commands that wait for a lock, hold it for a while, and always release it. */
abstract class LockHoldingCommand extends ClientCommand {
  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "How long the others wait if this process crashes, 1s to 31d (default: 10s).")
  @InRange(min = Limits.LEASE_TTL_MIN_MS, max = Limits.LEASE_TTL_MAX_MS)
  private Duration ttl = Duration.ofSeconds(10);

  @Option(
      names = "--grace-period",
      paramLabel = "DURATION",
      description =
          "If renewals fail, gives up this long before another process can take over; at most half"
              + " of --ttl (default: a fifth).")
  @InRange(min = 0, max = Limits.LEASE_TTL_MAX_MS / 2)
  private @Nullable Duration gracePeriod;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Gives up with exit code 5 after waiting this long (default: no limit).")
  private @Nullable Duration wait;

  @Option(names = "--no-wait", description = "Gives up with exit code 5 instead of waiting.")
  private boolean noWait;

  /** What a command does while it holds the lock. A signal interrupts it. */
  interface Body {
    int run(DistributedLock lock, CompletableFuture<LockLoss> lost, SignalGuard signals)
        throws IOException, InterruptedException, ExecutionException;
  }

  /**
   * Acquires the lock, runs the body, releases the lock, and returns the body's exit code.
   *
   * @param acquire tries to acquire the lock, given the time to live and the time to wait
   */
  final int hold(
      String name,
      BiFunction<Duration, Duration, Optional<? extends DistributedLock>> acquire,
      Body body)
      throws IOException, ExecutionException {
    if (noWait && wait != null) throw usage("--wait and --no-wait cannot be combined");
    var limit = noWait ? Duration.ZERO : wait == null ? ChronoUnit.FOREVER.getDuration() : wait;
    try (var signals = new SignalGuard()) {
      DistributedLock lock = acquire.apply(ttl, limit).orElseThrow(() -> busy(name));
      try {
        var lost = new CompletableFuture<LockLoss>();
        lock.onLost(lost::complete);
        return body.run(lock, lost, signals);
      } finally {
        release(lock);
      }
    } catch (InterruptedException | CancelledException e) {
      return ExitCode.FAILED;
    }
  }

  final Duration gracePeriod() {
    return gracePeriod == null ? ttl.dividedBy(5) : gracePeriod;
  }

  /** Blocks until a signal arrives, which is the normal end, or until the lock is lost. */
  static int awaitSignal(CompletableFuture<LockLoss> lost, SignalGuard signals)
      throws ExecutionException {
    try {
      throw lockLost(lost.get().message());
    } catch (InterruptedException e) {
      signals.exitSuccessfully();
      return ExitCode.OK;
    }
  }

  static CommandFailure lockLost(String message) {
    return CommandFailure.of(ExitCode.UNKNOWN, "LOCK_LOST", message);
  }

  static Json.Fields json(String name, LockHolder holder) {
    return Json.fields()
        .add("name", name)
        .add("value", holder.value())
        .add("fencing_token", Long.toString(holder.fencingToken()))
        .add("lease_id", Long.toUnsignedString(holder.leaseId()));
  }

  private CommandFailure busy(String name) {
    var waited = wait == null ? "" : " after waiting " + DurationFormat.of(wait);
    return CommandFailure.of(
        ExitCode.REFUSED, "LOCK_BUSY", name + " is held or awaited by another client" + waited);
  }

  private void release(DistributedLock lock) {
    try {
      lock.close();
    } catch (QuorateException e) {
      output()
          .note(
              "quorate: failed to release %s, which expires in %s: %s"
                  .formatted(lock.name(), DurationFormat.of(ttl), e.getMessage()));
    }
  }
}
