package io.quorate.bench.soak;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.client.Kv;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateTimeoutException;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnavailableException;
import io.quorate.harness.fault.NoisyNeighbor;
import io.quorate.harness.fault.NoisyNeighbor.Load;
import java.time.Duration;
import java.util.List;

/** Repeats one kind of request that reads all records of a data set. */
final class HeavyQueryWorkload implements SoakWorkload {
  private static final int RECORDS = 50_000;

  /** The client's default timeout. A later page of a scan cannot move to another node. */
  private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(5);

  private final String operation;
  private final Runnable request;
  private final Latencies latencies;

  private HeavyQueryWorkload(String operation, Runnable request, Latencies latencies) {
    this.operation = operation;
    this.request = request;
    this.latencies = latencies;
  }

  /** Writes the data set, and returns a workload for each kind of request. */
  static List<SoakWorkload> create(QuorateClient client, Latencies latencies) {
    var noisy = new NoisyNeighbor(client, "heavy");
    noisy.createData(RECORDS);
    return List.of(
        new HeavyQueryWorkload(
            "unindexed query", noisy.request(Load.UNINDEXED_QUERIES, 0), latencies),
        new HeavyQueryWorkload("exact search", noisy.request(Load.EXACT_SEARCHES, 0), latencies),
        new HeavyQueryWorkload("full scan", () -> scan(client.kv()), latencies));
  }

  /** Restarts the scan if the node that holds its snapshot fails, as applications must. */
  private static void scan(Kv kv) {
    var options = ScanOptions.prefix("heavy/small/");
    var page = kv.scanPage(options);
    while (page.next().isPresent()) {
      try {
        page = kv.withTimeout(PAGE_TIMEOUT).scanPage(options, page.next().get());
      } catch (PageExpiredException | QuorateTimeoutException | UnavailableException e) {
        ProgressLog.line("restarting a scan after %s", e);
        page = kv.scanPage(options);
      }
    }
  }

  @Override
  public Duration period() {
    return Duration.ofSeconds(4);
  }

  @Override
  public void step() {
    var began = System.nanoTime();
    request.run();
    latencies.record(operation, began);
  }
}
