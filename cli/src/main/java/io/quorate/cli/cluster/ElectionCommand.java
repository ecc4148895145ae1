package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.Election;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.text.Terms;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Groups the {@code quorate election} subcommands, which show past leader changes with their cause
 * and downtime.
 */
@Command(
    name = "election",
    description = "Shows past leader changes with their cause and downtime.",
    subcommands = ElectionCommand.ListElections.class)
public final class ElectionCommand extends CommandGroup {

  @Command(
      name = "list",
      description = "Lists recent leader changes, newest first.",
      footer = {"", "Example:", "  quorate election list --explain"})
  static final class ListElections extends ClientCommand {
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
    private int limit;

    @Override
    protected int run(QuorateClient client) {
      var elections = client.admin().elections(limit);
      if (output().json()) {
        output().document(elections.stream().map(ListElections::json).toList());
      } else if (explain) {
        elections.forEach(election -> output().line(describe(election)));
      } else {
        var table = new Table("TIME", "TERM", "FROM", "TO", "TRIGGER", "CAUSE", "UNAVAILABLE");
        for (var election : elections) {
          table.row(
              formatLocalTime(election.time()),
              Terms.formatCell(election.term()),
              Names.orNone(election.from()),
              Names.orNone(election.to()),
              election.trigger(),
              election.cause(),
              formatMillis(election.unavailableMs()));
        }
        output().text(table.toString());
      }
      return ExitCode.OK;
    }

    private static Json.Fields json(Election election) {
      return Json.fields()
          .add("time", election.time().toString())
          .add("term", election.term())
          .add("from", Names.orNull(election.from()))
          .add("to", Names.orNull(election.to()))
          .add("trigger", election.trigger())
          .add("cause", election.cause())
          .add("detected_ms", election.detectedMs())
          .add("elected_ms", election.electedMs())
          .add("unavailable_ms", election.unavailableMs())
          .add("kind", election.kind())
          .add("votes", election.votes())
          .add("inherited_entries", election.inheritedEntries())
          .add("unknown_entries", election.unknownEntries())
          .add("reported", election.reported());
    }

    private static String describe(Election election) {
      return """
      %s  %s: %s became leader, replacing %s. Trigger: %s. Cause: %s.
          %sDetected after %s, elected after %s%s; writes were unavailable for %s.
          In flight: %s; %s.\
      """
          .formatted(
              formatLocalTime(election.time()),
              Terms.format(election.term()),
              Names.orNone(election.to()),
              Names.orNone(election.from()),
              election.trigger(),
              election.cause(),
              measured(election),
              formatMillis(election.detectedMs()),
              formatMillis(election.electedMs()),
              votes(election),
              formatMillis(election.unavailableMs()),
              election.inheritedEntries() < 0
                  ? "the entries that the new leader inherited were not counted"
                  : "the new leader inherited and committed "
                      + election.inheritedEntries()
                      + " log entries",
              election.unknownEntries() < 0
                  ? "the previous leader has not reported its unacknowledged entries"
                  : "the previous leader returned an unknown outcome for "
                      + election.unknownEntries()
                      + " entries");
    }

    private static String votes(Election election) {
      return switch (election.votes()) {
        case 0 -> "";
        case 1 -> " by 1 vote";
        default -> " by " + election.votes() + " votes";
      };
    }

    private static String measured(Election election) {
      if (election.kind().isEmpty()) {
        return "";
      }
      String source = election.reported() ? " (reported by the previous leader)" : "";
      return "Measured: " + election.kind() + source + ". ";
    }

    private static String formatLocalTime(Instant time) {
      return TIME.format(time.atZone(ZoneId.systemDefault()));
    }

    private static String formatMillis(long ms) {
      return ms < 0 ? "(not measured)" : ms + "ms";
    }
  }
}
