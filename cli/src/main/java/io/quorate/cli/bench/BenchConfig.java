package io.quorate.cli.bench;

import io.quorate.cli.output.PluralFormatter;
import io.quorate.harness.load.KeyDistribution;
import io.quorate.harness.load.LoadPlan;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.OperationKind;
import io.quorate.harness.load.SendSchedule;
import io.quorate.json.Json;
import java.util.List;

/**
 * The parameters of a benchmark run.
 *
 * @param connections the number of clients over which the load is spread
 * @param keep whether to keep the keys after the run
 * @param preloaded whether to assume that all keys exist, without scanning them
 */
record BenchConfig(
    Workload workload,
    LoadPlan plan,
    SendSchedule schedule,
    int connections,
    LoadRun.Times times,
    boolean keep,
    boolean preloaded,
    List<String> endpoints) {
  /** The prefix of all benchmark keys. */
  static final String PREFIX = "bench/";

  boolean reads() {
    return plan.kinds().contains(OperationKind.GET);
  }

  /** Returns a one-line, human-readable summary of the parameters. */
  String title() {
    var load =
        switch (schedule) {
          case SendSchedule.Closed closed -> PluralFormatter.of(closed.callers(), "caller");
          case SendSchedule.Open open -> "%,.1f operations per second".formatted(open.rate());
        };
    return "%s: %s over %,d %s, %,d keys%s, values of %,d bytes, %,d s after %,d s of warm-up"
        .formatted(
            workload.name(),
            load,
            connections,
            connections == 1 ? "connection" : "connections",
            plan.keys().count(),
            plan.distribution() == KeyDistribution.UNIFORM ? "" : " (" + plan.distribution() + ")",
            plan.valueSize(),
            times.seconds(),
            times.warmUpSeconds());
  }

  /**
   * Returns the parameters as JSON fields.
   *
   * @throws IllegalArgumentException if the workload's read or write options are invalid
   */
  Json.Fields parameters() {
    var fields =
        Json.fields()
            .add("workload", workload.name())
            .add("loop", schedule instanceof SendSchedule.Open ? "open" : "closed")
            .add(
                "clients", schedule instanceof SendSchedule.Closed closed ? closed.callers() : null)
            .add("rate", schedule instanceof SendSchedule.Open open ? open.rate() : null)
            .add("max_outstanding", schedule.maxOutstanding())
            .add("connections", connections)
            .add("seconds", times.seconds())
            .add("warm_up", times.warmUpSeconds())
            .add("value_size", plan.valueSize())
            .add("keys", plan.keys().count())
            .add("distribution", plan.distribution().toString())
            .add("key_prefix", PREFIX)
            .add("read_share", plan.readShare())
            .add("seed", plan.seed())
            .add("keep", keep)
            .add("preloaded", preloaded)
            .add("timeout_ms", times.callTimeout().toMillis())
            .add("endpoints", endpoints);
    if (plan.kinds().contains(OperationKind.PUT)) {
      fields.add("concern", workload.writes().concern().toString());
    }
    if (reads()) {
      fields
          .add("read_consistency", workload.reads().consistency().toString())
          .add("read_from", workload.reads().preference().toString());
    }
    return fields;
  }
}
