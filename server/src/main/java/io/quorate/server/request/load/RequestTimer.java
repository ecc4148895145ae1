package io.quorate.server.request.load;

import com.google.common.base.Ascii;
import io.quorate.proto.v1.PhaseTime;
import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestTrace;
import io.quorate.server.api.RequestTrace.Phase;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the time in each phase of one write, or of the reads that are served together, and passes
 * the phases on to the request's trace. Thread-safe.
 */
final class RequestTimer implements RequestTrace {
  private final @Nullable RequestTrace sampled;
  private @Nullable Span latest;
  private int sharedBy;
  private long queuedNanos;
  private long pausedNanos;
  private long scanned;

  /**
   * Creates a timer.
   *
   * @param sampled the trace that exports spans, or null if there is none
   * @param requests the number of requests that share the execution time
   */
  RequestTimer(@Nullable RequestTrace sampled, int requests) {
    this.sampled = sampled;
    this.sharedBy = requests;
  }

  @Override
  public RequestTrace of(WriteRequest write) {
    return this;
  }

  @Override
  public PhaseSpan start(Phase phase, long startNanos) {
    return new Span(phase, startNanos, sampled == null ? null : sampled.start(phase, startNanos));
  }

  @Override
  public synchronized void onApplied(int entryCommands) {
    sharedBy = entryCommands;
  }

  @Override
  public synchronized void onScheduledRead(long queued, long paused, long units) {
    queuedNanos += queued;
    pausedNanos += paused;
    scanned += units;
  }

  private synchronized void onEnded(Span span) {
    // A read that keeps retrying must not accumulate spans.
    for (Span earlier = latest; earlier != null; earlier = earlier.previous) {
      if (earlier.phase == span.phase) {
        earlier.nanos += span.nanos;
        return;
      }
    }
    span.previous = latest;
    latest = span;
  }

  private long nanosIn(Phase phase) {
    for (Span span = latest; span != null; span = span.previous) {
      if (span.phase == phase) {
        return Math.max(0, span.nanos - (phase == Phase.EXECUTE ? pausedNanos : 0));
      }
    }
    return phase == Phase.READ_QUEUE ? queuedNanos + pausedNanos : 0;
  }

  synchronized Cost cost(int requests, long bytes) {
    return new Cost(
        requests, bytes, (nanosIn(Phase.EXECUTE) + nanosIn(Phase.APPLY)) / sharedBy, scanned);
  }

  /** Divides a request's duration into its phases. */
  synchronized List<PhaseTime> phases(long durationMicros) {
    List<PhaseTime> phases = new ArrayList<>();
    long remaining = durationMicros;
    for (Phase phase : Phase.values()) {
      long micros = Math.min(remaining, nanosIn(phase) / 1000);
      remaining -= micros;
      phases.add(
          PhaseTime.newBuilder()
              .setPhase(Ascii.toLowerCase(phase.name()))
              .setMicros(micros)
              .build());
    }
    phases.add(PhaseTime.newBuilder().setPhase("other").setMicros(remaining).build());
    phases.removeIf(phase -> phase.getMicros() == 0);
    return phases;
  }

  private final class Span implements PhaseSpan {
    final Phase phase;
    final long startNanos;
    final @Nullable PhaseSpan exported;
    long nanos;
    @Nullable Span previous;

    Span(Phase phase, long startNanos, @Nullable PhaseSpan exported) {
      this.phase = phase;
      this.startNanos = startNanos;
      this.exported = exported;
    }

    @Override
    public PhaseSpan set(String attribute, long value) {
      if (exported != null) {
        exported.set(attribute, value);
      }
      return this;
    }

    @Override
    public PhaseSpan set(String attribute, Enum<?> value) {
      if (exported != null) {
        exported.set(attribute, value);
      }
      return this;
    }

    @Override
    public @Nullable TraceContext context() {
      return exported == null ? null : exported.context();
    }

    @Override
    public void end(long endNanos, @Nullable Throwable failure) {
      nanos = endNanos - startNanos;
      onEnded(this);
      if (exported != null) {
        exported.end(endNanos, failure);
      }
    }
  }
}
