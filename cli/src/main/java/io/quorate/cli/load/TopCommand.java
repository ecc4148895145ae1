package io.quorate.cli.load;

import io.quorate.cli.output.SizeFormat;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.DominantClient;
import io.quorate.proto.v1.LoadEntry;
import io.quorate.proto.v1.LoadFigures;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.SlowRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate top}. */
@Command(
    name = "top",
    description = "Shows the largest sources of load in the last minute, and slow requests.",
    footer = {"", "Examples:", "  quorate top", "  quorate top --sort time"})
public final class TopCommand extends LoadCommand {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);

  @Option(
      names = "--sort",
      paramLabel = "FIGURE",
      description = "Ranks by requests (the default), bytes or time, which is the execution time.")
  private String sort = "requests";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of rows in each table (default: 5).")
  private int limit = 5;

  @Override
  protected int run(QuorateClient client) {
    var request = TopRequest.newBuilder().setSort(sort).setLimit(checked(limit)).build();
    return show(client, ClusterGrpc.getTopMethod(), request, this::print);
  }

  private void print(TopReport report) {
    LoadFigures total = report.getTotal();
    output()
        .line(
            "Last %ds on %s: requests %d, refused %d, bytes %s, execution time %s"
                .formatted(
                    Math.round(report.getWindowMs() / 1000.0),
                    String.join(", ", report.getCoverage().getNodesList()),
                    total.getRequests(),
                    total.getRefused(),
                    SizeFormat.of(total.getBytes()),
                    duration(total.getExecutionMicros())));
    for (DominantClient dominant : report.getDominantClientsList()) {
      String figure =
          switch (dominant.getFigure()) {
            case "refused" -> "refused requests";
            case "time" -> "execution time";
            default -> dominant.getFigure();
          };
      output()
          .line(
              "%s: %d%% of %s"
                  .formatted(describe(dominant.getClient()), dominant.getPercent(), figure));
    }
    var rankings = new LinkedHashMap<String, LoadRanking>();
    rankings.put("CLIENT", report.getClients());
    rankings.put("USER", report.getUsers());
    rankings.put("KEY", report.getKeys());
    rankings.put("PREFIX", report.getPrefixes());
    rankings.put("COLLECTION", report.getCollections());
    rankings.values().removeIf(ranking -> ranking.getEntriesCount() == 0);
    rankings.forEach(this::printRanking);
    printSlow(report.getSlowRequestsList());
    printNotes(
        report.getCoverage(),
        rankings.values().stream().anyMatch(LoadRanking::getEstimated),
        false);
  }

  private void printRanking(String heading, LoadRanking ranking) {
    boolean hasMain = ranking.getEntriesList().stream().anyMatch(LoadEntry::hasMainClient);
    var table =
        new Table(
            heading,
            "REQUESTS",
            "REFUSED",
            "BYTES",
            "TIME",
            "SCANNED",
            hasMain ? "MOSTLY FROM" : "");
    String bound = bound(ranking.getEstimated());
    for (LoadEntry entry : ranking.getEntriesList()) {
      LoadFigures load = entry.getLoad();
      table.row(
          entry.hasClient() ? describe(entry.getClient()) : name(entry.getTarget()),
          figure(bound, load.getRequests(), Long::toString),
          figure(bound, load.getRefused(), Long::toString),
          figure(bound, load.getBytes(), SizeFormat::of),
          figure(bound, load.getExecutionMicros(), LoadCommand::duration),
          figure(bound, load.getScanned(), Long::toString),
          hasMain ? describe(entry.getMainClient()) : "");
    }
    output().text("\n" + table);
  }

  private void printSlow(List<SlowRequest> requests) {
    output()
        .line(
            requests.isEmpty()
                ? "\nNo slow requests."
                : "\nSlow requests of the last 15 minutes, newest first:");
    for (SlowRequest slow : requests) {
      output()
          .line(
              "%s  %s  %s  %s%s%s%s: %s"
                  .formatted(
                      TIME.format(
                          Instant.ofEpochMilli(slow.getTimeMs()).atZone(ZoneId.systemDefault())),
                      slow.getNode(),
                      duration(slow.getDurationMicros()),
                      slow.getOperation(),
                      slow.hasTarget() ? " on " + describe(slow.getTarget()) : "",
                      slow.getFieldsCount() == 0
                          ? ""
                          : " by " + escape(String.join(", ", slow.getFieldsList())),
                      slow.hasClient() ? " from " + describe(slow.getClient()) : "",
                      slow.getOutcome()));
      long scanned = slow.getLoad().getScanned();
      output()
          .line(
              slow.getPhasesList().stream()
                  .map(phase -> phase.getPhase() + " " + duration(phase.getMicros()))
                  .collect(
                      Collectors.joining(
                          ", ", "          ", scanned == 0 ? "" : "; scanned " + scanned)));
    }
  }
}
