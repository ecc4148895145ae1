package io.quorate.cli.cluster;

import io.quorate.cli.ExitCode;
import io.quorate.client.Election;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ElectionList;
import io.quorate.server.api.InRange;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "history",
    description = "Lists recent leader changes with their cause and downtime, newest first.",
    footer = {"", "Example:", "  quorate leader history --explain"})
public final class LeaderHistoryCommand extends ElectionHistoryCommand {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT);

  @Option(
      names = "--explain",
      description =
          "Describes each change in detail: trigger, measured cause, votes, durations and"
              + " in-flight entries.")
  private boolean explain;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of changes to show (default: all).")
  @InRange
  private int limit;

  @Override
  protected int run(QuorateClient client) {
    var elections = elections(client, client.admin().statusFromAllEndpoints(), limit);
    if (output().json()) {
      output().response(lastReply(ElectionList.class));
    } else if (explain) {
      output().text(explain(elections));
    } else {
      var table = new Table("TIME", "TERM", "FROM", "TO", "TRIGGER", "CAUSE", "UNAVAILABLE");
      for (var election : elections) {
        table.row(
            formatLocalTime(election.time()),
            TermFormat.formatCell(election.term()),
            previousLeader(election),
            NodeFormatter.orNone(election.to()),
            election.trigger(),
            election.cause(),
            formatMillis(election.timing().unavailable()));
      }
      output().text(table.toString());
    }
    return ExitCode.OK;
  }

  /** Describes each leader change in detail, as {@code --explain} does. */
  public static String explain(List<Election> elections) {
    return elections.stream().map(each -> describe(each) + "\n").collect(Collectors.joining());
  }

  private static String describe(Election election) {
    return """
    %s  %s: %s became leader, replacing %s. Trigger: %s. Cause: %s.
        %sDetected after %s, elected after %s%s; writes were unavailable for %s.
        In flight: %s; %s.\
    """
        .formatted(
            formatLocalTime(election.time()),
            TermFormat.format(election.term()),
            NodeFormatter.orNone(election.to()),
            previousLeader(election),
            election.trigger(),
            election.cause(),
            measured(election),
            formatMillis(election.timing().detected()),
            formatMillis(election.timing().elected()),
            votes(election),
            formatMillis(election.timing().unavailable()),
            election.inFlight().inherited().isEmpty()
                ? "the entries that the new leader inherited were not counted"
                : "the new leader inherited and committed "
                    + election.inFlight().inherited().getAsLong()
                    + " log entries",
            election.inFlight().unknownOutcome().isEmpty()
                ? "the previous leader has not reported its unacknowledged entries"
                : "the previous leader returned an unknown outcome for "
                    + election.inFlight().unknownOutcome().getAsLong()
                    + " entries");
  }

  private static String votes(Election election) {
    return switch (election.votes().orElse(0)) {
      case 0 -> "";
      case 1 -> " by 1 vote";
      default -> " by " + election.votes().getAsInt() + " votes";
    };
  }

  private static String measured(Election election) {
    Election.Kind kind = election.kind().orElse(null);
    // A request or a bootstrap needs no diagnosis, because the cause already describes it.
    if (kind == null || kind == Election.Kind.REQUESTED || kind == Election.Kind.BOOTSTRAP) {
      return "";
    }
    if (!election.reported() && kind.toString().equals(election.trigger())) {
      return "";
    }
    String source = election.reported() ? " (reported by the previous leader)" : "";
    return "Measured: " + kind + source + ". ";
  }

  private static String formatLocalTime(Instant time) {
    return TIME.format(time.atZone(ZoneId.systemDefault()));
  }

  private static String formatMillis(Optional<Duration> time) {
    return time.map(measured -> measured.toMillis() + "ms").orElse("(not measured)");
  }

  private static String previousLeader(Election election) {
    return election.from().orElse(election.trigger().equals("bootstrap") ? "none" : "unknown");
  }
}
