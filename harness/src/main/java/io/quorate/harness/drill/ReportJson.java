package io.quorate.harness.drill;

import io.quorate.client.Election;
import io.quorate.harness.drill.DrillReport.RollbackReplayResult;
import io.quorate.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Renders a drill report as JSON. Scripts depend on the field names, so fields may be added but
 * never renamed.
 */
public final class ReportJson {
  private ReportJson() {}

  public static Json.Fields of(DrillReport report) {
    var gaps = report.measurements().gaps();
    var requests = report.measurements().requests();
    return Json.fields()
        .add("drill", report.drill().toString())
        .add("seed", report.seed())
        .add("detected_ms", report.detectedMs().orElse(null))
        .add("elected_ms", report.electedMs().orElse(null))
        .add("first_write_ms", report.firstWriteMs().orElse(null))
        .add("client_gap_ms", Json.fields().add("p50", gaps.p50Ms()).add("max", gaps.maxMs()))
        .add(
            "requests",
            Json.fields()
                .add("ok", requests.ok())
                .add("failed", requests.failed())
                .add("unknown", requests.unknown())
                .add("retried", requests.retried()))
        .add("acknowledged_lost", report.measurements().audit().lost())
        .add("duplicated", report.measurements().audit().duplicated())
        .add("linearizable", report.measurements().linearizable())
        .add("passed", report.passed())
        .add("reasons", report.reasons())
        .add("max_gap_ms", report.maxGap().toMillis())
        .add("start_time", report.startTime().wall().toString())
        .add("faults", faults(report))
        .add("elections", report.elections().stream().map(ReportJson::election).toList())
        .add("violations", report.measurements().violations())
        .add("rollbacks", report.replays().stream().map(ReportJson::replay).toList())
        .add("probe_key", report.probeKey())
        .add("history", report.history().toString());
  }

  private static List<Json.Fields> faults(DrillReport report) {
    var all = new ArrayList<Json.Fields>();
    for (var i = 0; i < report.faults().size(); i++) {
      var fault = report.faults().get(i);
      var first = report.measurements().firstWrites().all().get(i);
      var fields =
          Json.fields()
              .add("node", fault.node())
              .add("was_leader", fault.wasLeader())
              .add("new_leader", fault.newLeader())
              .add("time", report.startTime().wall(fault.atNanos()).toString())
              .add("time_ns", fault.atNanos())
              .add(
                  "first_write_ms",
                  first.map(at -> NanosToMillis.of(at - fault.atNanos())).orElse(null));
      fault
          .promotedNanos()
          .ifPresent(requestedAt ->
              fields.add(
                  "promotion_ms",
                  first.map(at -> NanosToMillis.of(at - requestedAt)).orElse(null)));
      all.add(fields);
    }
    return all;
  }

  private static Json.Fields replay(RollbackReplayResult replay) {
    return Json.fields()
        .add("name", replay.rollback().name())
        .add("node", replay.rollback().node())
        .add("operations", replay.rollback().operations())
        .add("keys", replay.rollback().keys())
        .add("skipped", replay.skipped());
  }

  private static Json.Fields election(Election election) {
    return Json.fields()
        .add("time", election.time().toString())
        .add("term", election.term())
        .add("from", election.from())
        .add("to", election.to())
        .add("trigger", election.trigger())
        .add("cause", election.cause())
        .add("detected_ms", election.timing().detected().map(Duration::toMillis).orElse(-1L))
        .add("elected_ms", election.timing().elected().map(Duration::toMillis).orElse(-1L))
        .add("unavailable_ms", election.timing().unavailable().map(Duration::toMillis).orElse(-1L));
  }
}
