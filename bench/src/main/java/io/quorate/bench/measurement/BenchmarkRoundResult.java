package io.quorate.bench.measurement;

import io.quorate.harness.load.LatencySummary;
import io.quorate.harness.load.LoadReport;
import io.quorate.json.Json;
import java.util.List;

/**
 * The result of one measurement round on one store.
 *
 * @param number the 1-based round number
 * @param p50 the median latency; all latencies are in microseconds
 * @param serverCpu the CPU time of all nodes, in microseconds per operation
 * @param clientCpu the CPU time of the load generator, in microseconds per operation
 * @param idleStoreCores the average number of cores used by the other store in the comparison,
 *     which was idle during this round
 * @param restCores the average number of cores used by everything else on the machine
 */
public record BenchmarkRoundResult(
    int number,
    double seconds,
    double opsPerSecond,
    double p50,
    double p99,
    long errors,
    double serverCpu,
    double clientCpu,
    double idleStoreCores,
    double restCores) {

  static BenchmarkRoundResult of(int number, LoadReport report, CpuTimes cpu) {
    return of(
        number,
        report,
        cpu,
        report.operations(),
        report.latency().map(LatencySummary::p50).orElse(0L),
        report.latency().map(LatencySummary::p99).orElse(0L));
  }

  /** Creates the result of a round that counts other operations than the report's requests. */
  static BenchmarkRoundResult of(
      int number, LoadReport report, CpuTimes cpu, long operations, long p50Nanos, long p99Nanos) {
    var nanos = report.seconds() * 1e9;
    return new BenchmarkRoundResult(
        number,
        report.seconds(),
        operations / report.seconds(),
        p50Nanos / 1e3,
        p99Nanos / 1e3,
        report.errors(),
        cpu.servers() / 1e3 / operations,
        cpu.client() / 1e3 / operations,
        cpu.idleStore() / nanos,
        cpu.rest() / nanos);
  }

  public static long errors(List<BenchmarkRoundResult> rounds) {
    return rounds.stream().mapToLong(BenchmarkRoundResult::errors).sum();
  }

  /** Returns this round as JSON fields. */
  public Json.Fields json() {
    return Json.fields()
        .add("round", number)
        .add("seconds", seconds)
        .add("ops_per_second", opsPerSecond)
        .add("p50_us", p50)
        .add("p99_us", p99)
        .add("errors", errors)
        .add("nodes_cpu_us", serverCpu)
        .add("generator_cpu_us", clientCpu)
        .add("waiting_store_cores", idleStoreCores)
        .add("rest_cores", restCores);
  }
}
