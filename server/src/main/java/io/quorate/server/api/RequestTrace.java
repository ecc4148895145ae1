package io.quorate.server.api;

import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteRequest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the phases of a batch of requests, for slow requests and for sampled traces. This
 * interface keeps the request path independent of OpenTelemetry. Attributes must never contain
 * keys, values or credentials. Thread-safe; never blocks.
 */
public interface RequestTrace {
  /** The phases of a request, each of which becomes a child of the request's span. */
  enum Phase {
    EMBED,
    FORWARD,
    PROPOSAL_QUEUE,
    REPLICATE,
    APPLY,
    WRITE_CONCERN,
    READ_BARRIER,
    /** The waits for other reads, which have no span; see {@link RequestTrace#onScheduledRead}. */
    READ_QUEUE,
    EXECUTE
  }

  /** Returns the trace of one write of the batch, or null if that write is not traced. */
  @Nullable RequestTrace of(WriteRequest write);

  /** Starts a phase at a {@link System#nanoTime}, which may be in the past. */
  PhaseSpan start(Phase phase, long startNanos);

  default PhaseSpan start(Phase phase) {
    return start(phase, System.nanoTime());
  }

  /** Notes how many commands shared the {@link Phase#APPLY} of a write. */
  default void onApplied(int entryCommands) {}

  /**
   * Notes the work of a scan, query or search.
   *
   * @param queued the nanoseconds for which it waited to start
   * @param paused the nanoseconds within {@link Phase#EXECUTE} for which it let other reads run
   * @param units the records that it examined, plus one for each 4 KiB of a large record
   */
  default void onScheduledRead(long queued, long paused, long units) {}

  /** Runs a phase on the calling thread. */
  default <T> T run(Phase phase, Supplier<T> work) {
    PhaseSpan span = start(phase);
    try {
      T result = work.get();
      span.end(System.nanoTime(), null);
      return result;
    } catch (RuntimeException e) {
      span.end(System.nanoTime(), e);
      throw e;
    }
  }

  /** A phase in progress. */
  interface PhaseSpan {
    PhaseSpan set(String attribute, long value);

    PhaseSpan set(String attribute, Enum<?> value);

    /**
     * Returns the context that makes another node's spans children of this phase of one write, or
     * null if the write is not sampled.
     */
    @Nullable TraceContext context();

    /** Ends the phase at a {@link System#nanoTime}, which may be in the past. */
    void end(long endNanos, @Nullable Throwable failure);

    /** Returns a future that completes like the given one, after this phase has been ended. */
    default <T> CompletableFuture<T> endWhenDone(CompletableFuture<T> work) {
      return work.whenComplete((_, failure) -> end(System.nanoTime(), failure));
    }
  }
}
