package io.quorate.server.metrics;

import static io.quorate.server.api.ClusterActivity.INTERVAL;
import static io.quorate.server.api.ClusterActivity.RETENTION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.quorate.server.api.ClusterActivity.ActivitySample;
import io.quorate.server.cluster.admin.ActivityService;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how nodes sample their request timers, and how the samples are merged. */
class ActivityHistoryTest {
  private static final long START_MS = 10_000_000;

  private final TestNode first = new TestNode(START_MS);

  private static final class TestNode {
    final MockClock clock = new MockClock();
    final PrometheusMeterRegistry registry =
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), clock);
    final ActivityHistory history;

    TestNode(long wallMs) {
      clock.add(Duration.ofMillis(wallMs - clock.wallTime()));
      history = new ActivityHistory(registry);
    }

    void record(String name, String outcome, int count, long latencyMs) {
      Timer timer =
          Timer.builder(name)
              .tag("outcome", outcome)
              .serviceLevelObjectives(Duration.ofMillis(10), Duration.ofMillis(100))
              .register(registry);
      for (int i = 0; i < count; i++) {
        timer.record(Duration.ofMillis(latencyMs));
      }
    }

    void advance(Duration time) {
      clock.add(time);
      history.poll();
    }
  }

  private static List<ActivitySample> merge(Duration window, TestNode... nodes) {
    var reports = Stream.of(nodes).map(node -> node.history.recent(RETENTION)).toList();
    return ActivityService.merge(reports, List.of(), window).samples();
  }

  @Test
  void aSampleCountsOnlyTheRequestsOfItsInterval() {
    first.record("quorate.write", "ok", 90, 5);
    first.record("quorate.write", "precondition_failed", 10, 50);
    first.record("quorate.write", "not_leader", 7, 1);
    first.record("quorate.write", "timeout", 4, 5_000);
    first.advance(INTERVAL.dividedBy(2));
    assertEquals(List.of(), merge(RETENTION, first));
    first.advance(INTERVAL.dividedBy(2));
    first.record("quorate.read", "ok", 2, 5_000);
    first.advance(INTERVAL);
    assertEquals(
        List.of(
            new ActivitySample(START_MS + 2_000, 50, 0, 2, 5.556, 91.0, null, null, false),
            new ActivitySample(START_MS + 4_000, 0, 1, 0, null, null, 100.0, 100.0, false)),
        merge(RETENTION, first));
  }

  @Test
  void theHistogramsOfNodesAreMergedDespiteClockSkew() {
    var second = new TestNode(START_MS - 60_000);
    first.record("quorate.write", "ok", 50, 5);
    second.record("quorate.write", "ok", 150, 50);
    first.advance(INTERVAL);
    second.advance(INTERVAL);
    assertEquals(
        List.of(new ActivitySample(START_MS + 2_000, 100, 0, 0, 40.0, 98.8, null, null, false)),
        merge(RETENTION, first, second));
  }

  @Test
  void anIntervalIsReturnedOnceEveryNodeHasSampledIt() {
    var second = new TestNode(START_MS);
    first.advance(INTERVAL);
    second.advance(INTERVAL);
    first.advance(INTERVAL);
    second.clock.add(INTERVAL);
    assertEquals(1, merge(RETENTION, first, second).size());
    second.history.poll();
    assertEquals(2, merge(RETENTION, first, second).size());
    assertEquals(1, merge(INTERVAL, first, second).size());
  }

  @Test
  void intervalsWhoseSamplesARestartedNodeHasLostArePartial() {
    first.advance(INTERVAL);
    var restarted = new TestNode(START_MS + INTERVAL.toMillis());
    first.advance(INTERVAL);
    restarted.advance(INTERVAL);

    assertEquals(
        List.of(true, false),
        merge(RETENTION, first, restarted).stream().map(ActivitySample::partial).toList());
  }

  @Test
  void oldSamplesAreDroppedAndTheirRequestsAreNotCountedAgain() {
    first.record("quorate.write", "ok", 10, 5);
    for (int i = 0; i < 500; i++) {
      first.advance(INTERVAL);
    }
    assertEquals(450, first.history.recent(Duration.ofDays(1)).getSamplesCount());
    first.record("quorate.write", "ok", 2, 5);
    first.advance(INTERVAL);
    List<ActivitySample> samples = merge(RETENTION, first);
    assertNull(samples.getFirst().writeP50Ms());
    assertEquals(1, samples.stream().mapToDouble(ActivitySample::writesPerSecond).sum());
  }

  @Test
  void samplesStayInOrderIfTheClockIsSetBack() {
    for (int i = 0; i < 5; i++) {
      first.advance(INTERVAL);
    }
    first.advance(Duration.ofSeconds(-7));
    first.advance(Duration.ofSeconds(1));
    assertEquals(
        List.of(START_MS + 2_000, START_MS + 4_000),
        merge(RETENTION, first).stream().map(ActivitySample::timeMs).toList());
  }
}
