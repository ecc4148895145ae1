package io.quorate.cli.bench;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.load.KeyPreloader;
import io.quorate.harness.load.QuorateLoadTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;

/** The set of clients over which a benchmark spreads its load. */
final class BenchClients implements AutoCloseable {
  /**
   * The estimated memory use of one request, excluding its value. The estimate is used to size the
   * client's limit on in-flight bytes, and it allows for the client rounding request sizes up.
   */
  private static final int CALL_OVERHEAD_BYTES = 2_048;

  private static final long MIN_IN_FLIGHT_BYTES = 4L << 20;

  private final List<QuorateClient> all;

  private BenchClients(List<QuorateClient> all) {
    this.all = all;
  }

  /**
   * Opens one client for each configured connection.
   *
   * @throws IllegalArgumentException if an endpoint is invalid
   */
  static BenchClients open(BenchConfig config, QuorateClientBuilder builder) {
    var all = new ArrayList<QuorateClient>();
    for (var i = 0; i < config.connections(); i++)
      all.add(open(config, builder, maxInFlight(config)));
    return new BenchClients(all);
  }

  /**
   * Returns the limit on in-flight calls for each client. The limit is high enough that the client
   * never rejects a benchmark call.
   */
  private static int maxInFlight(BenchConfig config) {
    var load = Math.ceilDiv(config.schedule().maxOutstanding(), config.connections());
    return Math.max(load, KeyPreloader.window(config.plan().valueSize())) + 1;
  }

  /*
   * The client runs callbacks directly on its I/O thread. The benchmark's callbacks never block,
   * and handing them to another thread would cost more than running them. As a further benefit,
   * when a batch of responses arrives, the follow-up requests are sent as one batch too.
   */
  private static QuorateClient open(
      BenchConfig config, QuorateClientBuilder builder, int maxInFlight) {
    var bytes = (long) maxInFlight * (config.plan().valueSize() + CALL_OVERHEAD_BYTES);
    return builder
        .timeout(config.times().callTimeout())
        .clientName("quorate-bench")
        .maxInFlight(maxInFlight)
        .maxInFlightBytes(Math.max(MIN_IN_FLIGHT_BYTES, bytes))
        .callbackExecutor(Runnable::run)
        .build();
  }

  /**
   * Connects the clients after the first, one at a time. Hundreds of connections that are opened at
   * once can take more CPU time than the timeout of their first requests allows.
   */
  void connect(BooleanSupplier stopped) {
    for (var i = 1; i < all.size() && !stopped.getAsBoolean(); i++) {
      var _ = all.get(i).kv().multiGet(List.of());
    }
  }

  QuorateClient first() {
    return all.getFirst();
  }

  List<QuorateLoadTarget> targets(Workload workload) {
    return all.stream()
        .map(client -> client.kv().async())
        .map(kv ->
            new QuorateLoadTarget(workload.writes().applyTo(kv), workload.reads().applyTo(kv)))
        .toList();
  }

  /** Closes all clients. They are closed concurrently, because closing a client blocks briefly. */
  @Override
  public void close() {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var client : all) threads.execute(client::close);
    }
  }
}
