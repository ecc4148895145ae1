package io.quorate.cli.cluster;

import io.quorate.client.MirrorStatus;
import io.quorate.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Formats the status of mirrors for {@code quorate status} and {@code quorate mirror}. */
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

  /** Scripts depend on the field names, which match those of a member where the meaning does. */
  static Json.Fields json(MirrorStatus mirror) {
    var position = mirror.position();
    return Json.fields()
        .add("id", mirror.name())
        .add("node_id", mirror.id())
        .add("address", mirror.address())
        .add("http", mirror.httpAddress().orElse(""))
        .add("region", mirror.region())
        .add("upstream", mirror.upstream().map(MirrorStatus.Upstream::name))
        .add("upstream_id", mirror.upstream().map(MirrorStatus.Upstream::id))
        .add("repository", mirror.repository())
        .add("state", mirror.state())
        .add("reason", mirror.reason().orElse(""))
        .add("term", position.term())
        .add("applied_index", position.index())
        .add("digest", position.digest().orElse(""))
        .add("last_entry_ms", position.time().map(Instant::toEpochMilli))
        .add("lag_entries", mirror.lag().entries())
        .add("lag_ms", mirror.lag().time().map(Duration::toMillis))
        .add("staleness_ms", mirror.staleness().map(Duration::toMillis))
        .add("serves_reads", mirror.servesReads())
        .add("read_weight", mirror.readWeight())
        .add("bytes_received", mirror.bytesReceived())
        .add("full_syncs", mirror.fullSyncs())
        .add("version", mirror.version().orElse(""));
  }
}
