package io.quorate.harness.drill;

import io.quorate.client.Election;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Renders the timeline of a drill (a fault-injection test) as an SVG chart. Each write of a
 * sequentially writing client is drawn as a bar, whose height shows the latency on a logarithmic
 * scale. Long periods without an acknowledged write are shaded, and events such as faults and
 * elections are labeled.
 */
final class TimelineChart {
  private static final int WIDTH = 960;
  private static final int LEFT = 50;
  private static final int RIGHT = 20;
  private static final int TOP = 84;
  private static final int BOTTOM = 260;
  private static final int HEIGHT = 300;
  private static final int ROWS = 4;
  private static final int ROW_HEIGHT = 18;

  /** The number of powers of ten that the latency axis covers, from 1 ms to about 30 s. */
  private static final double MAX_DECADES = 4.5;

  private static final long BEFORE_NANOS = 1_000_000_000L;
  private static final int SHADED_TIMES_P50 = 5;
  private static final int SHADED_FROM_MS = 30;
  private static final List<Double> STEPS = List.of(0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 60.0);

  private final DrillReport report;
  private final long from;
  private final long to;
  private final long zero;
  private int marks;

  TimelineChart(DrillReport report) {
    this.report = report;
    zero = report.faults().getFirst().atNanos();
    from = zero - BEFORE_NANOS;
    to =
        report.measurements().probes().stream()
            .mapToLong(ProbeWrite::endNanos)
            .max()
            .orElse(zero + BEFORE_NANOS);
  }

  String svg() {
    var parts = new ArrayList<String>();
    axis(parts);
    gaps(parts);
    probes(parts);
    marks(parts);
    return """
    <svg viewBox="0 0 %d %d" role="img" aria-label="Write latency over time for one client, with gaps in availability shaded">
    %s
    </svg>
    <p class="faint">Each bar is one write from a client that writes sequentially, and its height is the latency on a logarithmic scale. Red bars are writes that were not acknowledged. Shaded areas are unusually long gaps between acknowledged writes. The horizontal axis shows seconds since the first fault was injected.</p>
    """
        .formatted(WIDTH, HEIGHT, String.join("\n", parts));
  }

  private void axis(List<String> parts) {
    for (var decade = 0; decade <= MAX_DECADES; decade++) {
      var y = BOTTOM - (BOTTOM - TOP) * decade / MAX_DECADES;
      parts.add(line("axis", LEFT, y, WIDTH - RIGHT, y));
      var label =
          decade < 3 ? (long) Math.pow(10, decade) + " ms" : (long) Math.pow(10, decade - 3) + " s";
      parts.add(text("faint", 4, y + 4, label));
    }
    var seconds = (to - from) / 1e9;
    var step =
        STEPS.stream().filter(candidate -> seconds / candidate <= 14).findFirst().orElse(300.0);
    for (var at = Math.ceil((from - zero) / 1e9 / step) * step; zero + at * 1e9 <= to; at += step) {
      var x = x(zero + Math.round(at * 1e9));
      parts.add(line("axis", x, BOTTOM, x, BOTTOM + 5));
      parts.add(
          text(
              "faint",
              x - 8,
              BOTTOM + 20,
              String.format(Locale.ROOT, step < 1 ? "%.1f" : "%.0f", at + 0.0)));
    }
  }

  private void gaps(List<String> parts) {
    var gaps = report.measurements().gaps();
    var shadedFrom = Math.max(SHADED_FROM_MS, SHADED_TIMES_P50 * gaps.p50Ms());
    for (var gap : gaps.all()) {
      var ms = NanosToMillis.of(gap.nanos());
      if (ms < shadedFrom) continue;
      var x = x(gap.fromNanos());
      parts.add(
          "<rect class=\"gap\" x=\"%s\" y=\"%d\" width=\"%s\" height=\"%d\"><title>%d ms without an acknowledged write</title></rect>"
              .formatted(number(x), TOP, number(x(gap.toNanos()) - x), BOTTOM - TOP, ms));
    }
  }

  private void probes(List<String> parts) {
    for (var probe : report.measurements().probes()) {
      if (probe.endNanos() < from) continue;
      var x = x(probe.endNanos());
      var ms = Math.max(1, (probe.endNanos() - probe.invokedNanos()) / 1e6);
      var height = (BOTTOM - TOP) * Math.min(MAX_DECADES, Math.log10(ms) + 0.1) / MAX_DECADES;
      parts.add(line(probe.acknowledged() ? "ok" : "not", x, BOTTOM, x, BOTTOM - height));
    }
  }

  private void marks(List<String> parts) {
    for (var fault : report.faults()) mark(parts, fault.atNanos(), "fault on " + fault.node());
    for (var election : report.elections().reversed()) elections(parts, election);
    report
        .measurements()
        .firstWrites()
        .all()
        .forEach(at -> at.ifPresent(nanos -> mark(parts, nanos, "first write")));
    for (var undone : report.undoneAtNanos()) mark(parts, undone, "fault reverted");
  }

  /**
   * Marks an election on the chart. The election's timestamp is the time at which the new leader
   * became ready, according to the new leader's wall clock.
   */
  private void elections(List<String> parts, Election election) {
    var ready = report.startTime().nanos(election.time());
    if (ready < from || ready > to) return;
    var timing = election.timing();
    if (timing.unavailable().isPresent() && timing.detected().isPresent()) {
      var lastContact = ready - timing.unavailable().get().toNanos();
      mark(parts, lastContact + timing.detected().get().toNanos(), "detected");
    }
    mark(parts, ready, election.to() + " is leader");
  }

  private void mark(List<String> parts, long nanos, String label) {
    var x = x(nanos);
    var y = 14 + ROW_HEIGHT * (marks++ % ROWS);
    parts.add(line("mark", x, y + 3, x, BOTTOM));
    var anchor = x > WIDTH * 0.85 ? "end" : "start";
    parts.add(
        "<text class=\"mark\" x=\"%s\" y=\"%d\" text-anchor=\"%s\">%s</text>"
            .formatted(
                number(x + (anchor.equals("end") ? -3 : 3)), y, anchor, ReportHtml.escape(label)));
  }

  private double x(long nanos) {
    var inside = Math.clamp((double) (nanos - from) / (to - from), 0, 1);
    return LEFT + (WIDTH - LEFT - RIGHT) * inside;
  }

  private static String line(String kind, double x1, double y1, double x2, double y2) {
    return "<line class=\"%s\" x1=\"%s\" y1=\"%s\" x2=\"%s\" y2=\"%s\"/>"
        .formatted(kind, number(x1), number(y1), number(x2), number(y2));
  }

  private static String text(String kind, double x, double y, String label) {
    return "<text class=\"%s\" x=\"%s\" y=\"%s\">%s</text>"
        .formatted(kind, number(x), number(y), ReportHtml.escape(label));
  }

  private static String number(double value) {
    return String.format(Locale.ROOT, "%.1f", value);
  }
}
