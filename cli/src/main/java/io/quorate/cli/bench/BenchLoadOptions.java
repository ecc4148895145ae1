package io.quorate.cli.bench;

import io.quorate.command.Limits;
import io.quorate.harness.load.KeyDistribution;
import io.quorate.harness.load.KeySpace;
import io.quorate.harness.load.LoadPlan;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.SendSchedule;
import io.quorate.server.api.InRange;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options shared by all benchmark commands. */
final class BenchLoadOptions {
  private static final int DEFAULT_CLIENTS = 64;
  private static final int DEFAULT_OUTSTANDING = 10_000;
  private static final int MAX_OUTSTANDING = 100_000;
  private static final int MAX_CONNECTIONS = 1_000;
  private static final int MAX_SECONDS = 86_400;
  private static final double MAX_RATE = 10_000_000;
  private static final int SEED_BOUND = 1_000_000;

  @Option(
      names = "--clients",
      paramLabel = "N",
      description = {
        "Number of concurrent callers in a closed loop, each with one outstanding operation"
            + " (default: 64).",
        "Callers on the same connection share a client, which batches their requests."
      })
  @InRange(max = MAX_OUTSTANDING)
  private @Nullable Integer clients;

  @Option(
      names = "--rate",
      paramLabel = "R",
      description = {
        "Runs an open loop at this many operations per second, regardless of response times.",
        "Latency is measured from the scheduled start of each operation."
      })
  private @Nullable Double rate;

  @Option(
      names = "--max-outstanding",
      paramLabel = "N",
      description =
          "Maximum number of outstanding operations with --rate (default: 10000). Operations over"
              + " the limit are skipped and reported as not sent.")
  @InRange(max = MAX_OUTSTANDING)
  private @Nullable Integer maxOutstanding;

  @Option(
      names = "--connections",
      paramLabel = "N",
      description = "Number of separate clients to spread the load over (default: 1).")
  @InRange(max = MAX_CONNECTIONS)
  private int connections = 1;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "Measurement time in seconds (default: 30).")
  @InRange(max = MAX_SECONDS)
  private int seconds = 30;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "Warm-up time in seconds, excluded from the results (default: 10).")
  @InRange(min = 0, max = MAX_SECONDS)
  private int warmUp = 10;

  @Option(
      names = "--value-size",
      paramLabel = "BYTES",
      description = "Size of each value in bytes (default: 256).")
  @InRange(min = 0, max = Limits.VALUE_BYTES)
  private int valueSize = 256;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "Number of distinct keys (default: 100000).")
  @InRange(max = KeySpace.MAX_COUNT)
  private int keys = 100_000;

  @Option(
      names = "--distribution",
      paramLabel = "D",
      description =
          "How keys are chosen: uniform (default), or zipfian, in which a few keys receive most"
              + " operations.")
  private KeyDistribution distribution = KeyDistribution.UNIFORM;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed. Use the seed of an earlier run to repeat its random choices.")
  @InRange(min = Long.MIN_VALUE)
  private @Nullable Long seed;

  @Option(
      names = "--keep",
      description = "Keeps the keys after the run so that the next run can reuse them.")
  private boolean keep;

  @Option(
      names = "--preloaded",
      description =
          "Assumes that an earlier run with --keep has loaded the keys. They are not scanned,"
              + " loaded or deleted.")
  private boolean preloaded;

  /**
   * Validates the options and returns the benchmark configuration.
   *
   * @throws IllegalArgumentException if an option is invalid
   */
  BenchConfig config(Workload workload, Duration timeout, List<String> endpoints) {
    var schedule = schedule();
    if (connections > schedule.maxOutstanding()) {
      throw new IllegalArgumentException(
          Limits.outOfRange("--connections", 1, schedule.maxOutstanding(), connections));
    }
    requireMemory(schedule.maxOutstanding());
    var config =
        new BenchConfig(
            workload,
            new LoadPlan(
                new KeySpace(BenchConfig.PREFIX, keys),
                distribution,
                valueSize,
                workload.readShare(),
                seed()),
            schedule,
            connections,
            new LoadRun.Times(warmUp, seconds, timeout),
            keep,
            preloaded,
            endpoints);
    // Build the parameters now, so that invalid read or write options fail before the run starts.
    var _ = config.parameters();
    return config;
  }

  private SendSchedule schedule() {
    var requestedRate = rate;
    if (requestedRate == null) {
      if (maxOutstanding != null) {
        throw new IllegalArgumentException("--max-outstanding requires --rate");
      }
      return new SendSchedule.Closed(clients == null ? DEFAULT_CLIENTS : clients);
    }
    if (clients != null) {
      throw new IllegalArgumentException(
          "--clients (closed loop) and --rate (open loop) are mutually exclusive; use only one");
    }
    if (!(requestedRate > 0 && requestedRate <= MAX_RATE)) {
      throw new IllegalArgumentException(
          "--rate must be greater than 0 and at most %,.0f; found %s"
              .formatted(MAX_RATE, requestedRate));
    }
    var max = maxOutstanding == null ? DEFAULT_OUTSTANDING : maxOutstanding;
    return new SendSchedule.Open(requestedRate, max);
  }

  private long seed() {
    return seed != null ? seed : new Random().nextInt(SEED_BOUND);
  }

  private void requireMemory(int outstanding) {
    var bytes = (long) outstanding * valueSize;
    var max = Runtime.getRuntime().maxMemory() / 3;
    if (bytes > max) {
      throw new IllegalArgumentException(
          "%,d outstanding values of %,d bytes need %,d MiB, but only %,d MiB is available;"
                  .formatted(outstanding, valueSize, bytes >> 20, max >> 20)
              + " reduce --clients, --max-outstanding or --value-size");
    }
  }
}
