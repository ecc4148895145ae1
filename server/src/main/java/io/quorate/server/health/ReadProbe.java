package io.quorate.server.health;

import io.quorate.proto.v1.HealthFault;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Takes the two steps of a linearizable read in the background: it obtains a read index that a
 * quorum has confirmed, and waits until this node has applied it. This uses the same connections as
 * a client's read, and appends nothing to the log. One thread starts the probes; any thread may
 * read the results.
 */
public final class ReadProbe {
  /** How long a node stays ready without a read, in addition to five election timeouts. */
  private static final Duration ELECTION_GRACE = Duration.ofSeconds(3);

  /** The longest wait for the applied index with which a read counts as prompt. */
  private static final Duration PROMPT_WAIT = Duration.ofMillis(250);

  private final Supplier<CompletableFuture<ConfirmedReadIndex>> readIndex;
  private final Function<ConfirmedReadIndex, CompletableFuture<?>> awaitApplied;
  private final Duration grace;
  private CompletableFuture<?> request = CompletableFuture.completedFuture(null);
  private volatile long confirmedNanos = System.nanoTime();
  private volatile long readNanos = confirmedNanos;
  private volatile long promptNanos = confirmedNanos - Duration.ofDays(1).toNanos();
  private volatile boolean hasRead;
  private volatile boolean hasCaughtUp;

  /** Why the last request for a read index failed, or empty if it succeeded. */
  private volatile String failure = "no leader is known to this node";

  public ReadProbe(
      Supplier<CompletableFuture<ConfirmedReadIndex>> readIndex,
      Function<ConfirmedReadIndex, CompletableFuture<?>> awaitApplied,
      Duration minElectionTimeout) {
    this.readIndex = readIndex;
    this.awaitApplied = awaitApplied;
    this.grace = ELECTION_GRACE.plus(minElectionTimeout.multipliedBy(5));
  }

  /** Starts a probe, which succeeds only if both steps together take at most the given time. */
  void start(Duration timeout) {
    if (!request.isDone()) {
      return;
    }
    long startNanos = System.nanoTime();
    CompletableFuture<ConfirmedReadIndex> confirmed = readIndex.get();
    request = confirmed;
    NodeThreads.whenDone(
        confirmed,
        (point, cause) -> {
          if (point == null) {
            failure = ExceptionMessages.of(ExceptionCauses.of(cause));
            return;
          }
          failure = "";
          confirmedNanos = startNanos;
          long waitNanos = System.nanoTime();
          NodeThreads.watch(
              awaitApplied.apply(point).thenRun(() -> onApplied(startNanos, waitNanos, timeout)));
        });
  }

  private synchronized void onApplied(long startNanos, long waitNanos, Duration timeout) {
    hasCaughtUp = true;
    if (since(waitNanos).compareTo(PROMPT_WAIT) <= 0) {
      promptNanos = waitNanos;
    }
    if (since(startNanos).compareTo(timeout) <= 0 && startNanos - readNanos > 0) {
      readNanos = startNanos;
      hasRead = true;
    }
  }

  /** Returns whether a probe has succeeded since the node started. */
  boolean hasRead() {
    return hasRead;
  }

  /** Returns whether this node has applied any read index since it started, however late. */
  boolean hasCaughtUp() {
    return hasCaughtUp;
  }

  /** Returns whether one of the last two probes had hardly any entries to wait for. */
  boolean isPrompt() {
    return since(promptNanos).compareTo(PeerLinks.INTERVAL.multipliedBy(2)) <= 0;
  }

  boolean isFailing() {
    return !hasRead || !failure.isEmpty();
  }

  /** Returns whether a quorum has recently confirmed a read index, even one that is not applied. */
  boolean isConfirmed() {
    return since(confirmedNanos).compareTo(grace) < 0;
  }

  /** Returns a fault unless a probe has succeeded recently. A short election causes none. */
  Optional<HealthFault> fault() {
    Duration age = since(readNanos);
    if (hasRead && age.compareTo(grace) < 0) {
      return Optional.empty();
    }
    String cause = failure;
    String reason =
        "no linearizable read has succeeded %s: %s"
            .formatted(
                hasRead ? "for " + age.toSeconds() + " s" : "since this node started",
                cause.isEmpty() ? "it has not applied the committed entries" : cause);
    return Optional.of(FaultKind.READ.fault(reason, age));
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }
}
