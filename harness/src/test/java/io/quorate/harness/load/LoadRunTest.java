package io.quorate.harness.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.harness.load.LoadReport.LoadStopReason;
import io.quorate.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/**
 * Tests load runs in simulated time. Two callers use a store with a latency of 100 ms, which yields
 * 20 operations per second.
 */
class LoadRunTest {
  private final FakeClock clock = new FakeClock();
  private final SlowStore store = new SlowStore(clock);
  private final CountDownLatch interruption = new CountDownLatch(1);
  private final List<PerSecondSample> samples = new ArrayList<>();

  private LoadReport run(int warmUp, int seconds, double readShare) throws InterruptedException {
    var plan = new LoadPlan(new KeySpace("bench/", 10), 8, readShare, 1);
    var recorder = new LoadRecorder(clock);
    var loop =
        new ClosedLoopGenerator(
            plan, List.of(store), 2, recorder, clock, task -> clock.schedule(50, task));
    var times = new LoadRun.Times(warmUp, seconds, Duration.ofMillis(SlowStore.TIMEOUT_MS));
    return new LoadRun(plan.kinds(), loop, recorder, times, clock).run(interruption, samples::add);
  }

  @Test
  void reportsWarmUpProgressButExcludesItFromTheResults() throws Exception {
    var report = run(2, 3, 0);
    assertEquals(LoadStopReason.DONE, report.result());
    assertFalse(report.partial());
    assertEquals(60, report.operations());
    assertEquals(3.0, report.seconds(), 1e-9);
    assertEquals(20.0, report.opsPerSecond(), 1e-9);
    assertEquals(0, report.errors());
    assertEquals(
        List.of(true, true, false, false, false),
        samples.stream().map(PerSecondSample::warmUp).toList());
    assertEquals(
        List.of(20L, 20L, 20L, 20L, 20L),
        samples.stream().map(PerSecondSample::operations).toList());
    assertEquals(samples, report.perSecond());
  }

  @Test
  void lateOperationsCountForLatencyButNotThroughput() throws Exception {
    var report = run(0, 1, 0);
    assertEquals(20, report.operations());
    assertEquals(2, report.late());
    assertEquals(0, report.unfinished());
    assertEquals(100.0, report.latency().orElseThrow().p50() / 1e6, 1.0);
  }

  @Test
  void anInterruptedRunReportsPartialResults() throws Exception {
    clock.schedule(3_500, interruption::countDown);
    var report = run(2, 30, 0);
    assertEquals(LoadStopReason.INTERRUPTED, report.result());
    assertTrue(report.partial());
    assertFalse(report.warmUpOnly());
    assertEquals(1.5, report.seconds(), 1e-9);
    assertEquals(28, report.operations());
    assertEquals(2, report.late());
    var text = ReportText.of(report);
    assertTrue(text.contains("PARTIAL: interrupted; results cover 1.5 s\n"), text);
  }

  @Test
  void aRunInterruptedDuringWarmUpReportsWarmUpResults() throws Exception {
    clock.schedule(1_500, interruption::countDown);
    var report = run(10, 30, 0);
    assertTrue(report.warmUpOnly());
    assertEquals(28, report.operations());
    assertTrue(ReportText.of(report).contains("1.5 s of the warm-up"), ReportText.of(report));
  }

  @Test
  void abortsWithPartialResultsWhenTheStoreFails() throws Exception {
    store.crashAfter(4_050);
    var report = run(2, 60, 0);
    assertEquals(LoadStopReason.UNRESPONSIVE, report.result());
    assertEquals(42, report.operations());
    assertTrue(report.perSecond().size() < 20, () -> "seconds " + report.perSecond().size());
    assertTrue(report.errors() > 0);
    assertEquals(report.errors(), report.unknown());
    assertEquals(report.errors(), report.errorsByCode().getOrDefault("TIMEOUT", 0L));
  }

  @Test
  void detectsAStoreFailureShortlyBeforeTheEnd() throws Exception {
    store.crashAfter(4_050);
    var report = run(0, 5, 0);
    assertEquals(LoadStopReason.UNRESPONSIVE, report.result());
    assertEquals(5, report.perSecond().size());
    assertEquals(2, report.errors());
  }

  @Test
  void finishesEvenIfTheStoreNeverResponds() throws Exception {
    store.hangAfter(1_050);
    var report = run(0, 2, 0);
    assertEquals(LoadStopReason.UNRESPONSIVE, report.result());
    assertEquals(2, report.unfinished());
    assertTrue(ReportText.of(report).contains("unfinished: 2"), ReportText.of(report));
  }

  @Test
  void countsOccasionalFailuresWithoutAborting() throws Exception {
    store.failNext(3);
    var report = run(0, 3, 0);
    assertEquals(LoadStopReason.DONE, report.result());
    assertEquals(3, report.errors());
    assertEquals(3, report.unknown());
    assertTrue(
        ReportText.of(report)
            .contains("errors: 3 (TIMEOUT 3), including 3 puts with unknown outcome"),
        ReportText.of(report));
  }

  @Test
  void aRunThatOnlyFailsIsNotDone() throws Exception {
    store.failNext(1_000);
    var report = run(0, 1, 1);
    assertEquals(LoadStopReason.UNRESPONSIVE, report.result());
    assertEquals(0, report.operations());
    assertEquals(0, report.unknown(), "a failed get never has an unknown outcome");
    var json = new ObjectMapper().readTree(Json.text(ReportJson.of(report)));
    assertEquals("null", json.requiredAt("/latency_us/p50").asText());
    assertEquals(0.0, json.requiredAt("/ops_per_second").doubleValue());
  }

  @Test
  void jsonHasTheDocumentedFields() throws Exception {
    store.failNext(1);
    var report = run(1, 2, 0);
    var text = Json.text(ReportJson.of(report));
    assertTrue(
        text.startsWith("{\"operations\":40,\"ops_per_second\":20.0,\"latency_us\":{\"p50\":"),
        text);
    var json = new ObjectMapper().readTree(text);
    for (var name : "p50 p90 p99 p999 max mean min".split(" ", -1)) {
      var micros = json.requiredAt("/latency_us/" + name).doubleValue();
      assertEquals(100_000, micros, 100, name);
    }
    assertEquals(
        0L, json.requiredAt("/errors").longValue(), "errors during the warm-up should not count");
    assertEquals("false", json.requiredAt("/partial").toString());
    assertEquals("done", json.requiredAt("/stop_reason").asText());
    assertEquals(2.0, json.requiredAt("/seconds").doubleValue());
    assertEquals(42L, json.requiredAt("/outcomes/ok").longValue());
    assertEquals(2L, json.requiredAt("/outcomes/ok_late").longValue());
    for (var name : "failed unknown not_sent unfinished".split(" ", -1)) {
      assertEquals(0L, json.requiredAt("/outcomes/" + name).longValue(), name);
    }
    assertEquals("{}", json.requiredAt("/errors_by_code").toString());
    assertEquals(40L, json.requiredAt("/by_operation/put/operations").longValue());
    assertEquals(3, json.requiredAt("/per_second").size());
    assertEquals(1L, json.requiredAt("/per_second/0/second").longValue());
    assertEquals("true", json.requiredAt("/per_second/0/warm_up").toString());
    assertEquals(1L, json.requiredAt("/per_second/0/errors").longValue());
    assertEquals(20.0, json.requiredAt("/per_second/2/ops_per_second").doubleValue());
    json.requiredAt("/per_second/2/latency_us/p99");
  }

  @Test
  void reportsAMixedLoadOverallAndByOperation() throws Exception {
    var report = run(0, 3, 0.5);
    assertEquals(60, report.operations(OperationKind.PUT) + report.operations(OperationKind.GET));
    assertTrue(
        report.operations(OperationKind.PUT) > 10 && report.operations(OperationKind.GET) > 10);
    var json = new ObjectMapper().readTree(Json.text(ReportJson.of(report)));
    json.requiredAt("/by_operation/put/latency_us/p999");
    json.requiredAt("/by_operation/get/latency_us/p999");
    var text = ReportText.of(report);
    assertEquals(4, text.lines().count(), text);
    assertTrue(text.contains("\nall "), text);
  }
}
