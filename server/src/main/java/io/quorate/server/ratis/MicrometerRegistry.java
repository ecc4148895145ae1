package io.quorate.server.ratis;

import static io.quorate.server.metrics.Metrics.RATIS_MEMBER;
import static java.util.Map.entry;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.quorate.server.metrics.EtcdMetrics;
import io.quorate.server.metrics.Metrics;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one component of one Ratis member. Only the meters that are useful to operators are
 * exported: Ratis has hundreds, many of them per follower and per request type, and each would cost
 * memory on every scrape. The other counters still count but are not exported.
 */
final class MicrometerRegistry implements RatisMetricRegistry {
  /** The descriptions of the exported meters, by Ratis component and meter name. */
  private static final Map<String, Map<String, String>> EXPORTED =
      Map.of(
          "log_worker",
              Map.ofEntries(
                  entry("flushTime", "Time to flush a batch of log entries, including the fsync"),
                  entry("syncTime", "Time of an fsync of the Raft log"),
                  entry(
                      "appendEntryLatency",
                      "Time to append an entry to the log and queue it for writing"),
                  entry("enqueuedTime", "Time that a log operation waits in the write queue"),
                  entry(
                      "queueingDelay",
                      "Time that a log operation waits for space in the write queue"),
                  entry("readEntryLatency", "Time to read a log entry from disk"),
                  entry("dataQueueSize", "Log operations in the write queue"),
                  entry("workerQueueSize", "Log entries that have been written and await a flush"),
                  entry("syncBatchSize", "Log entries in the latest flush"),
                  entry("cacheHitCount", "Log reads served from the cache"),
                  entry("cacheMissCount", "Log reads that missed the cache"),
                  entry("closedSegmentsNum", "Closed log segments in the cache"),
                  entry("closedSegmentsSizeInBytes", "Size of the closed log segments"),
                  entry("openSegmentSizeInBytes", "Size of the open log segment")),
          "server",
              Map.ofEntries(
                  entry(
                      "clientWriteRequest",
                      "Time that the leader takes to commit and apply a log entry"),
                  entry(
                      "follower_append_entry_latency",
                      "Time that a follower takes to append a batch of entries"),
                  entry(
                      "numPendingRequestInQueue",
                      "Log entries that the leader has accepted and not yet applied"),
                  entry(
                      "numRequestQueueLimitHits",
                      "Log entries rejected because too many were pending"),
                  entry("numFailedClientWriteOnServer", "Log entries whose submission failed")),
          "leader_election",
              Map.ofEntries(
                  entry("electionCount", "Elections that this node has started"),
                  entry("timeoutCount", "Election timeouts on this node"),
                  entry("electionTime", "Duration of the elections that this node has started")));

  private static final Timekeeper UNTIMED = () -> () -> 0;

  private final MetricRegistryInfo info;
  private final MeterRegistry registry;
  private final Map<String, Meter> meters = new ConcurrentHashMap<>();
  private final Map<String, Counter> counters = new ConcurrentHashMap<>();

  MicrometerRegistry(MetricRegistryInfo info) {
    this.info = info;
    this.registry = Metrics.ofMember(info.getPrefix()).orElseGet(CompositeMeterRegistry::new);
  }

  @Override
  public Timekeeper timer(String name) {
    if (!isExported(name)) {
      return UNTIMED;
    }
    Timer timer = (Timer) meters.computeIfAbsent(name, this::newTimer);
    Timer etcdTimer = name.equals("syncTime") ? registry.find(EtcdMetrics.FSYNC).timer() : null;
    return () -> {
      long start = System.nanoTime();
      return () -> {
        long nanos = System.nanoTime() - start;
        timer.record(nanos, TimeUnit.NANOSECONDS);
        if (etcdTimer != null) {
          etcdTimer.record(nanos, TimeUnit.NANOSECONDS);
        }
        return nanos;
      };
    };
  }

  @Override
  public LongCounter counter(String name) {
    Counter counter = counters.computeIfAbsent(name, key -> new Counter());
    if (isExported(name)) {
      meters.computeIfAbsent(
          name,
          key ->
              FunctionCounter.builder(meterName(key), counter, Counter::getCount)
                  .description(exported().get(key))
                  .tag(RATIS_MEMBER, member())
                  .register(registry));
    }
    return counter;
  }

  @Override
  public <T> void gauge(String name, Supplier<Supplier<T>> value) {
    if (isExported(name)) {
      meters.computeIfAbsent(
          name,
          key ->
              Gauge.builder(meterName(key), () -> number(value.get().get()))
                  .description(exported().get(key))
                  .tag(RATIS_MEMBER, member())
                  .register(registry));
    }
  }

  @Override
  public boolean remove(String name) {
    Meter meter = meters.remove(name);
    if (meter != null) {
      registry.remove(meter);
    }
    return counters.remove(name) != null || meter != null;
  }

  @Override
  public MetricRegistryInfo getMetricRegistryInfo() {
    return info;
  }

  void close() {
    Set.copyOf(meters.keySet()).forEach(this::remove);
  }

  private boolean isExported(String name) {
    return exported().containsKey(name);
  }

  private Map<String, String> exported() {
    return EXPORTED.getOrDefault(info.getMetricsComponentName(), Map.of());
  }

  private Timer newTimer(String name) {
    return Timer.builder(meterName(name))
        .description(exported().get(name))
        .tag(RATIS_MEMBER, member())
        .publishPercentiles(0.5, 0.99)
        .register(registry);
  }

  private String member() {
    return info.getPrefix();
  }

  /**
   * Returns the Micrometer name of a Ratis meter. For example, {@code syncTime} of component {@code
   * log_worker} is exported as {@code quorate_ratis_log_worker_sync_time}.
   */
  private String meterName(String name) {
    return "quorate.ratis."
        + info.getMetricsComponentName()
        + "."
        + name.replaceAll("([a-z])([A-Z])", "$1_$2").toLowerCase(Locale.ROOT);
  }

  private static @Nullable Number number(@Nullable Object value) {
    return value instanceof Number number ? number : null;
  }

  private static final class Counter implements LongCounter {
    private final LongAdder count = new LongAdder();

    @Override
    public void inc(long n) {
      count.add(n);
    }

    @Override
    public void dec(long n) {
      count.add(-n);
    }

    @Override
    public long getCount() {
      return count.sum();
    }
  }
}
