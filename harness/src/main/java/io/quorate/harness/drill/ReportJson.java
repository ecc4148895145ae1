package io.quorate.harness.drill;

import io.quorate.client.Election;
import io.quorate.json.Json;
import java.util.ArrayList;
import java.util.List;

/** A report for scripts. Its names are a contract: add, never rename. */
public final class ReportJson {
  private ReportJson() {}

  public static Json.Fields of(DrillReport report) {
    var gaps = report.measured().gaps();
    var requests = report.measured().requests();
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
        .add("acknowledged_lost", report.measured().audit().lost())
        .add("duplicated", report.measured().audit().duplicated())
        .add("linearizable", report.measured().linearizable())
        .add("passed", report.passed())
        .add("reasons", report.reasons())
        .add("max_gap_ms", report.maxGap().toMillis())
        .add("began", report.began().wall().toString())
        .add("strikes", strikes(report))
        .add("elections", report.elections().stream().map(ReportJson::election).toList())
        .add("complaints", report.measured().complaints())
        .add("rollbacks", report.replays().stream().map(ReportJson::replay).toList())
        .add("probe_key", report.probeKey())
        .add("history", report.history().toString());
  }

  private static List<Json.Fields> strikes(DrillReport report) {
    var all = new ArrayList<Json.Fields>();
    for (var i = 0; i < report.strikes().size(); i++) {
      var strike = report.strikes().get(i);
      var first = report.measured().firstWrites().all().get(i);
      var fields =
          Json.fields()
              .add("node", strike.node())
              .add("led", strike.led())
              .add("new_leader", strike.newLeader())
              .add("time", report.began().wall(strike.atNanos()).toString())
              .add("time_ns", strike.atNanos())
              .add(
                  "first_write_ms", first.map(at -> Millis.of(at - strike.atNanos())).orElse(null));
      strike
          .promotedNanos()
          .ifPresent(
              asked ->
                  fields.add("promotion_ms", first.map(at -> Millis.of(at - asked)).orElse(null)));
      all.add(fields);
    }
    return all;
  }

  private static Json.Fields replay(Replay replay) {
    return Json.fields()
        .add("name", replay.rollback().name())
        .add("node", replay.rollback().node())
        .add("operations", replay.rollback().operations())
        .add("keys", replay.rollback().keys())
        .add("left", replay.left());
  }

  private static Json.Fields election(Election election) {
    return Json.fields()
        .add("time", election.time().toString())
        .add("term", election.term())
        .add("from", election.from().isEmpty() ? null : election.from())
        .add("to", election.to())
        .add("trigger", election.trigger())
        .add("cause", election.cause())
        .add("detected_ms", election.detectedMs())
        .add("elected_ms", election.electedMs())
        .add("unavailable_ms", election.unavailableMs());
  }
}
