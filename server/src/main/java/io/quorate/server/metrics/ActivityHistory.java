package io.quorate.server.metrics;

import static io.quorate.server.api.ClusterActivity.INTERVAL;
import static io.quorate.server.api.ClusterActivity.RETENTION;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import io.quorate.proto.internal.v1.LatencyBucket;
import io.quorate.proto.internal.v1.NodeActivity;
import io.quorate.proto.internal.v1.RequestSample;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a node's recent request counts and latencies in memory, for the console's charts. It
 * samples the timers of {@link MeteredReads} and {@link MeteredWrites}, so it adds no work to a
 * request. Thread-safe.
 */
public final class ActivityHistory {
  /** How often {@link #poll} should be called. A sample ends at most this much too late. */
  public static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /** The outcomes of requests that failed through no fault of the client. */
  private static final Set<String> ERRORS =
      Set.of(
          "concern_not_met",
          "data_corrupt",
          "disk_full",
          "embedder_failed",
          "internal",
          "leadership_lost",
          "overloaded",
          "staleness_not_met",
          "timeout",
          "unavailable",
          "write_lost");

  private record Bounds(long lowerMicros, long upperMicros) {}

  /** One bucket of the writes, the reads or the errors. */
  private record Series(Kind kind, Bounds bounds) {}

  private enum Kind {
    WRITE,
    READ,
    ERROR
  }

  private final MeterRegistry registry;

  @GuardedBy("this")
  private final Deque<RequestSample> samples = new ArrayDeque<>();

  /** The number of requests that earlier samples have counted. */
  @GuardedBy("this")
  private final Map<Series, Long> counted = new HashMap<>();

  @GuardedBy("this")
  private long sampledAtMs;

  ActivityHistory(MeterRegistry registry) {
    this.registry = registry;
    this.sampledAtMs = nowMs();
  }

  /** Adds a sample if an interval has ended since the last one. */
  public synchronized void poll() {
    long now = nowMs();
    long end = now - now % INTERVAL.toMillis();
    if (end <= sampledAtMs && sampledAtMs <= now) {
      return;
    }
    Map<Series, Long> totals = new HashMap<>();
    addTotals("quorate.write", Kind.WRITE, totals);
    addTotals("quorate.read", Kind.READ, totals);
    // The duration is unknown if the clock was set back.
    long durationMs = now > sampledAtMs ? now - sampledAtMs : INTERVAL.toMillis();
    var sample = RequestSample.newBuilder().setTimeMs(end).setDurationMs(durationMs);
    for (Map.Entry<Series, Long> total : totals.entrySet()) {
      long count = total.getValue() - counted.getOrDefault(total.getKey(), 0L);
      // A timer's buckets are not read atomically, so a total can briefly be too high.
      if (count > 0) {
        counted.put(total.getKey(), total.getValue());
        add(total.getKey(), count, sample);
      }
    }
    samples.removeIf(
        old -> old.getTimeMs() >= end || old.getTimeMs() <= end - RETENTION.toMillis());
    samples.add(sample.build());
    sampledAtMs = now;
  }

  private void addTotals(String name, Kind successful, Map<Series, Long> totals) {
    for (Timer timer : registry.find(name).timers()) {
      String outcome = String.valueOf(timer.getId().getTag("outcome"));
      // A redirected request is counted by the node that serves it.
      if (outcome.equals("not_leader") || timer.count() == 0) {
        continue;
      }
      Kind kind = ERRORS.contains(outcome) ? Kind.ERROR : successful;
      HistogramSnapshot histogram = timer.takeSnapshot();
      long lower = 0;
      long below = 0;
      for (CountAtBucket bucket : histogram.histogramCounts()) {
        long upper = Math.round(bucket.bucket(TimeUnit.MICROSECONDS));
        long cumulative = (long) bucket.count();
        totals.merge(new Series(kind, new Bounds(lower, upper)), cumulative - below, Long::sum);
        lower = upper;
        below = cumulative;
      }
      totals.merge(
          new Series(kind, new Bounds(lower, lower)), histogram.count() - below, Long::sum);
    }
  }

  private static void add(Series series, long count, RequestSample.Builder sample) {
    var bucket =
        LatencyBucket.newBuilder()
            .setLowerMicros(series.bounds.lowerMicros)
            .setUpperMicros(series.bounds.upperMicros)
            .setCount(count);
    switch (series.kind) {
      case WRITE -> sample.addWrites(bucket);
      case READ -> sample.addReads(bucket);
      case ERROR -> sample.setErrors(sample.getErrors() + count);
    }
  }

  /** Returns the samples that ended within the window, oldest first. */
  public synchronized NodeActivity recent(Duration window) {
    long now = nowMs();
    List<RequestSample> recent =
        samples.stream().filter(sample -> now - sample.getTimeMs() < window.toMillis()).toList();
    return NodeActivity.newBuilder().setWallMs(now).addAllSamples(recent).build();
  }

  private long nowMs() {
    return registry.config().clock().wallTime();
  }
}
