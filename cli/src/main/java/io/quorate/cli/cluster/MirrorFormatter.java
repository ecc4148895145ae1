package io.quorate.cli.cluster;

import io.quorate.client.MirrorStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Formats the status of mirrors for {@code quorate status}. */
final class MirrorFormatter {
  private MirrorFormatter() {}

  /** Returns the lag behind the upstream, which is only measured while the mirror follows it. */
  static String lag(MirrorStatus mirror) {
    return mirror.state() == MirrorStatus.State.FOLLOWING ? StatusTable.lag(mirror.lag()) : "-";
  }

  static String staleness(MirrorStatus mirror) {
    return mirror.staleness().map(MirrorFormatter::age).orElse("?");
  }

  private static String age(Duration age) {
    if (age.toSeconds() < 1) return age.toMillis() + "ms";
    if (age.toMinutes() < 1) return String.format(Locale.ROOT, "%.1fs", age.toMillis() / 1_000.0);
    if (age.toHours() < 1) return "%dm%02ds".formatted(age.toMinutes(), age.toSecondsPart());
    return "%dh%02dm".formatted(age.toHours(), age.toMinutesPart());
  }

  /**
   * Returns a line for each problem and for each repository that a file-based replica serves.
   *
   * @param warnings the lines already printed, whose problems are not repeated
   */
  static String notes(List<MirrorStatus> mirrors, List<String> warnings) {
    var text = new StringBuilder();
    for (var mirror : mirrors) {
      mirror
          .repository()
          .ifPresent(
              path -> text.append(mirror.name() + " is a file-based replica of " + path + "\n"));
      mirror
          .reason()
          .filter(reason -> warnings.stream().noneMatch(line -> line.contains(reason)))
          .ifPresent(reason -> text.append(mirror.name() + ": " + reason + "\n"));
    }
    return text.toString();
  }
}
