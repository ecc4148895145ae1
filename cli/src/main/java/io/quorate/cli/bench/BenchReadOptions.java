package io.quorate.cli.bench;

import io.quorate.client.AsyncKv;
import io.quorate.client.Consistency;
import io.quorate.client.ReadPreference;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The read options of a benchmark. */
final class BenchReadOptions {
  @Option(
      names = "--consistency",
      paramLabel = "LEVEL",
      description = {
        "Read consistency level, as for `kv get`: linearizable (default), lease, session,"
            + " bounded:500ms or eventual."
      })
  private String consistency = Consistency.LINEARIZABLE.toString();

  @Option(
      names = "--preference",
      paramLabel = "PREFERENCE",
      description =
          "Node to read from: leader, follower, nearest, or any read preference of `kv get`"
              + " (default: local).")
  private String from = ReadPreference.LOCAL.toString();

  /**
   * Returns the selected consistency level.
   *
   * @throws IllegalArgumentException if the level is invalid
   */
  Consistency consistency() {
    return Consistency.parse(consistency);
  }

  /**
   * Returns the selected read preference.
   *
   * @throws IllegalArgumentException if the preference is invalid
   */
  ReadPreference preference() {
    return switch (from.toLowerCase(Locale.ROOT)) {
      case "leader" -> ReadPreference.PRIMARY;
      case "follower" -> ReadPreference.SECONDARY;
      default -> ReadPreference.parse(from);
    };
  }

  AsyncKv applyTo(AsyncKv kv) {
    return kv.withConsistency(consistency()).withReadPreference(preference());
  }
}
