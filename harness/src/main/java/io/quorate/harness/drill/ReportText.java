package io.quorate.harness.drill;

import io.quorate.harness.text.DurationFormat;
import io.quorate.text.TermFormat;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Renders a drill report as a text table. Each row shows a measurement and explains how it was
 * measured.
 */
public final class ReportText {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

  private ReportText() {}

  public static String of(DrillReport report) {
    var lines = new ArrayList<String>();
    lines.add(heading(report));
    report.reasons().forEach(reason -> lines.add("  " + reason));
    rows(report).forEach(row -> lines.add(row.toString()));
    report.measurements().violations().forEach(violation -> lines.add("  " + violation));
    return String.join("\n", lines) + "\n";
  }

  static String heading(DrillReport report) {
    return "drill %s: %s (max allowed gap %s, seed %d)"
        .formatted(
            report.drill(),
            report.passed() ? "PASSED" : "FAILED",
            DurationFormat.of(report.maxGap()),
            report.seed());
  }

  /** A table row with the name of a measurement, its value and an explanation. */
  record Row(String name, String value, String explanation) {
    @Override
    public String toString() {
      return "%-12s %-28s %s".formatted(name, value, explanation).stripTrailing();
    }
  }

  static List<Row> rows(DrillReport report) {
    var rows = new ArrayList<Row>();
    for (var fault : report.faults()) {
      var time =
          TIME.format(report.startTime().wall(fault.atNanos()).atZone(ZoneId.systemDefault()));
      rows.add(
          new Row(
              "fault",
              fault.node() + (fault.wasLeader() ? " (leader)" : ""),
              "injected at " + time));
    }
    rows.add(
        new Row(
            "detected",
            ms(report.detectedMs()),
            "last contact with the leader → election started (reported by the cluster)"));
    rows.add(
        new Row(
            "elected",
            ms(report.electedMs()),
            "election started → new leader elected (reported by the cluster)"));
    rows.add(
        new Row(
            "first write",
            ms(report.firstWriteMs()),
            "fault injected → first acknowledged write (measured by the client)"));
    var gaps = report.measurements().gaps();
    rows.add(
        new Row(
            "client gap",
            "p50 %d ms, max %d ms".formatted(gaps.p50Ms(), gaps.maxMs()),
            "time between consecutive acknowledged writes (measured by the client)"));
    var requests = report.measurements().requests();
    rows.add(
        new Row(
            "requests",
            "%,d ok, %,d failed".formatted(requests.ok(), requests.failed()),
            "%,d with unknown outcome, %,d retried"
                .formatted(requests.unknown(), requests.retried())));
    var audit = report.measurements().audit();
    rows.add(
        new Row(
            "writes",
            "%,d lost, %,d applied twice".formatted(audit.lost(), audit.duplicated()),
            "among acknowledged writes"));
    for (var replay : report.replays()) {
      rows.add(
          new Row(
              "rolled back",
              "%,d writes to %,d keys"
                  .formatted(replay.rollback().operations(), replay.rollback().keys()),
              "only %s had these writes; the drill reapplied them after the failover but skipped %,d keys"
                  .formatted(replay.rollback().node(), replay.skipped())));
    }
    rows.add(new Row("linearizable", report.measurements().linearizable() ? "yes" : "NO", ""));
    for (var election : report.elections()) {
      rows.add(
          new Row(
              "election",
              "%s, leader %s".formatted(TermFormat.format(election.term()), election.to()),
              election.trigger() + ": " + election.cause()));
    }
    rows.add(new Row("history", report.history().toString(), ""));
    return rows;
  }

  private static String ms(Optional<Long> value) {
    return value.map(ms -> ms + " ms").orElse("-");
  }
}
