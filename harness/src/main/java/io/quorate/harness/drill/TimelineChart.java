package io.quorate.harness.drill;

import io.quorate.client.Election;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Renders the timeline of a drill as an SVG chart. Each write of a sequentially writing client is
 * drawn as a bar, whose height shows the latency on a logarithmic scale. Long periods without an
 * acknowledged write are shaded, and events such as faults and elections are labeled.
 */
final class TimelineChart {
  private static final int WIDTH = 960;
  private static final int LEFT = 50;

  /** The right margin, which leaves room for the label of an event at the end of the drill. */
  private static final int RIGHT = 100;

  private static final int TOP = 0;
  private static final int BOTTOM = 176;
  private static final int AXIS_HEIGHT = 46;
  private static final int ROW_HEIGHT = 16;

  /** A generous estimate of the average width of a character in a label. */
  private static final int CHARACTER_WIDTH = 7;

  /** The distance between an event's line and its label. */
  private static final int LABEL_MARGIN = 4;

  /** The number of powers of ten that the latency axis covers, from 1 ms to about 30 s. */
  private static final double MAX_DECADES = 4.5;

  private static final long BEFORE_NANOS = 1_000_000_000L;
  private static final int SHADED_TIMES_P50 = 5;
  private static final int SHADED_FROM_MS = 30;
  private static final List<Double> STEPS = List.of(0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 60.0);

  private record Mark(double x, String label) {}

  private final DrillReport report;
  private final long from;
  private final long to;
  private final long zero;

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
    var labelsHeight = ROW_HEIGHT * (drawMarks(parts) + 1);
    return """
    <svg viewBox="0 %d %d %d" role="img" aria-label="Write latency over time for one client, with gaps in availability shaded">
    %s
    </svg>
    <p class="faint">Each bar is one write from a client that writes sequentially, and its height is the latency on a logarithmic scale. Red bars are writes that were not acknowledged. Shaded areas are unusually long gaps between acknowledged writes.</p>
    """
        .formatted(
            -labelsHeight, WIDTH, labelsHeight + BOTTOM + AXIS_HEIGHT, String.join("\n", parts));
  }

  private void axis(List<String> parts) {
    for (var decade = 0; decade <= MAX_DECADES; decade++) {
      var y = BOTTOM - (BOTTOM - TOP) * decade / MAX_DECADES;
      parts.add(line("axis", LEFT, y, WIDTH - RIGHT, y));
      var label =
          decade < 3 ? (long) Math.pow(10, decade) + " ms" : (long) Math.pow(10, decade - 3) + " s";
      parts.add(text("faint", LEFT - 6, y + 4, "end", label));
    }
    var seconds = (to - from) / 1e9;
    var step =
        STEPS.stream().filter(candidate -> seconds / candidate <= 14).findFirst().orElse(300.0);
    for (var at = Math.ceil((from - zero) / 1e9 / step) * step; zero + at * 1e9 <= to; at += step) {
      var x = x(zero + Math.round(at * 1e9));
      parts.add(line("axis", x, BOTTOM, x, BOTTOM + 5));
      // Rounding keeps accumulated errors from printing zero as "-0.0".
      var label =
          String.format(Locale.ROOT, step < 1 ? "%.1f s" : "%.0f s", Math.round(at * 10) / 10.0);
      parts.add(text("faint", x, BOTTOM + 20, "middle", label));
    }
    var center = (LEFT + WIDTH - RIGHT) / 2.0;
    parts.add(text("faint", center, BOTTOM + 40, "middle", "Time since the first fault"));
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

  /** Returns the events in chronological order. */
  private List<Mark> marks() {
    var marks = new ArrayList<Mark>();
    for (var fault : report.faults()) {
      marks.add(new Mark(x(fault.atNanos()), "fault on " + fault.node()));
    }
    for (var election : report.elections().reversed()) addElection(marks, election);
    for (var write : report.measurements().firstWrites().all()) {
      write.ifPresent(nanos -> marks.add(new Mark(x(nanos), "first write")));
    }
    for (var undone : report.undoneAtNanos()) marks.add(new Mark(x(undone), "fault reverted"));
    marks.sort(Comparator.comparingDouble(Mark::x));
    return marks;
  }

  /**
   * Adds the events of an election. The election's timestamp is the time at which the new leader
   * became ready, according to the new leader's wall clock.
   */
  private void addElection(List<Mark> marks, Election election) {
    var ready = report.startTime().nanos(election.time());
    if (ready < from || ready > to) return;
    var timing = election.timing();
    if (timing.unavailable().isPresent() && timing.detected().isPresent()) {
      var lastContact = ready - timing.unavailable().get().toNanos();
      marks.add(new Mark(x(lastContact + timing.detected().get().toNanos()), "detected"));
    }
    marks.add(new Mark(x(ready), election.to() + " is leader"));
  }

  /**
   * Draws the events above the plot, and returns the number of rows that their labels need. A label
   * extends to the right of its line, and is placed above all later events within its width, so
   * that it touches neither their labels nor their lines.
   */
  private int drawMarks(List<String> parts) {
    var marks = marks();
    var rows = new int[marks.size()];
    for (var i = marks.size() - 1; i >= 0; i--) {
      var mark = marks.get(i);
      var end = mark.x() + LABEL_MARGIN + CHARACTER_WIDTH * mark.label().length();
      rows[i] = 1;
      for (var later = i + 1; later < marks.size() && marks.get(later).x() <= end; later++) {
        rows[i] = Math.max(rows[i], rows[later] + 1);
      }
      var y = TOP - ROW_HEIGHT * rows[i];
      parts.add(line("mark", mark.x(), y - 9, mark.x(), BOTTOM));
      parts.add(text("mark", mark.x() + LABEL_MARGIN, y, "start", mark.label()));
    }
    return Arrays.stream(rows).max().orElse(0);
  }

  private double x(long nanos) {
    var inside = Math.clamp((double) (nanos - from) / (to - from), 0, 1);
    return LEFT + (WIDTH - LEFT - RIGHT) * inside;
  }

  private static String line(String kind, double x1, double y1, double x2, double y2) {
    return "<line class=\"%s\" x1=\"%s\" y1=\"%s\" x2=\"%s\" y2=\"%s\"/>"
        .formatted(kind, number(x1), number(y1), number(x2), number(y2));
  }

  private static String text(String kind, double x, double y, String anchor, String label) {
    return "<text class=\"%s\" x=\"%s\" y=\"%s\" text-anchor=\"%s\">%s</text>"
        .formatted(kind, number(x), number(y), anchor, ReportHtml.escape(label));
  }

  private static String number(double value) {
    return String.format(Locale.ROOT, "%.1f", value);
  }
}
