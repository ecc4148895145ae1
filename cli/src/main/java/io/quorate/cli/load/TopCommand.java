package io.quorate.cli.load;

import io.grpc.MethodDescriptor;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.TsvEscaper;
import io.quorate.cli.output.SizeFormat;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.ClientImpl;
import io.quorate.harness.text.DurationFormat;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.ClientInfo;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.DominantClient;
import io.quorate.proto.v1.LoadCoverage;
import io.quorate.proto.v1.LoadEntry;
import io.quorate.proto.v1.LoadFigures;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.LoadTarget;
import io.quorate.proto.v1.SlowRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchList;
import io.quorate.proto.v1.WatchesRequest;
import io.quorate.server.api.InRange;
import io.quorate.server.request.load.LoadTracker;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "top",
    description = "Shows the largest sources of load in the last minute, and slow requests.",
    footer = {
      "",
      "Examples:",
      "  quorate top --sort time",
      "  quorate top clients",
      "  quorate top watches --client orders"
    })
public final class TopCommand extends ClientCommand {
  /** The lists that can be shown instead of the overview. */
  enum View {
    CLIENTS,
    WATCHES
  }

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);

  @Parameters(
      arity = "0..1",
      paramLabel = "clients|watches",
      description =
          "Instead lists the clients with their connections, watches and load, or the open watches"
              + " by client and by the data that they watch.")
  private @Nullable View view;

  @Option(
      names = "--sort",
      paramLabel = "FIGURE",
      description = "Ranks by requests (the default), bytes or time, which is the execution time.")
  private @Nullable String sort;

  @Option(
      names = "--client",
      paramLabel = "NAME",
      description =
          "Lists only the clients, or the watches of clients, with this name, user or host.")
  private String selected = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of rows in each table (default: 5, or 25 for a list).")
  @InRange(max = LoadTracker.MAX_LIMIT)
  private @Nullable Integer limit;

  @Option(
      names = "--mirror",
      paramLabel = "ADDRESS",
      description = "Shows the clients of the mirror at this gRPC address instead of the members'.")
  private @Nullable String mirror;

  @Override
  protected int run(QuorateClient client) {
    int rows = Objects.requireNonNullElse(limit, view == null ? 5 : 25);
    if (view == null) {
      if (!selected.isEmpty()) throw usage("--client requires the argument clients or watches");
      var request = TopRequest.newBuilder().setSort(sort == null ? "requests" : sort);
      return show(client, ClusterGrpc.getTopMethod(), request.setLimit(rows).build(), this::print);
    }
    if (sort != null) throw usage("--sort does not apply to the list of clients or watches");
    if (view == View.CLIENTS) {
      var request = ClientsRequest.newBuilder().setClient(selected).setLimit(rows).build();
      return show(client, ClusterGrpc.getClientsMethod(), request, this::print);
    }
    var request = WatchesRequest.newBuilder().setClient(selected).setLimit(rows).build();
    return show(client, ClusterGrpc.getWatchesMethod(), request, this::print);
  }

  private <Q, A> int show(
      QuorateClient client, MethodDescriptor<Q, A> method, Q request, Consumer<A> print) {
    A report = ((ClientImpl) client).query(mirror, method, request);
    if (output().json()) output().response(report);
    else print.accept(report);
    return ExitCode.OK;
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
          figure(bound, load.getExecutionMicros(), TopCommand::duration),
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

  private void print(ClientList list) {
    var table =
        new Table(
            "CLIENT", "NODES", "CONNECTIONS", "WATCHES", "REQUESTS", "REFUSED", "BYTES", "TIME");
    String bound = bound(list.getEstimated());
    for (ClientInfo client : list.getClientsList()) {
      LoadFigures load = client.getLoad();
      table.row(
          describe(client.getClient()),
          String.join(",", client.getNodesList()),
          figure(bound, client.getConnections(), Long::toString),
          figure(bound, client.getWatches(), Long::toString),
          figure(bound, load.getRequests(), Long::toString),
          figure(bound, load.getRefused(), Long::toString),
          figure(bound, load.getBytes(), SizeFormat::of),
          figure(bound, load.getExecutionMicros(), TopCommand::duration));
    }
    output().text(list.getClientsCount() == 0 ? "No clients.\n" : table.toString());
    printNotes(list.getCoverage(), list.getEstimated(), list.getMore());
  }

  private void print(WatchList list) {
    output()
        .text(
            list.getClientsCount() == 0
                ? "No open watches.\n"
                : table(list, false) + "\n" + table(list, true));
    printNotes(list.getCoverage(), list.getEstimated(), list.getMore());
  }

  private static Table table(WatchList list, boolean byTarget) {
    var table =
        new Table("CLIENT", "WATCHES", "EVENTS", "OLDEST", "NODES", byTarget ? "TARGET" : "");
    String bound = bound(list.getEstimated());
    for (WatchGroup group : byTarget ? list.getTargetsList() : list.getClientsList()) {
      table.row(
          describe(group.getClient()),
          bound + group.getWatches(),
          figure(bound, group.getEvents(), Long::toString),
          DurationFormat.of(Duration.ofSeconds(group.getOldestMs() / 1000)),
          String.join(",", group.getNodesList()),
          byTarget ? describe(group.getTarget()) : "");
    }
    return table;
  }

  /** Explains what a report leaves out. */
  private void printNotes(LoadCoverage coverage, boolean estimated, boolean more) {
    if (estimated)
      output()
          .note("Figures with >= are lower bounds, because there were too many names to count.");
    if (more) output().note("There are more entries; raise --limit, or select some with --client.");
    if (coverage.getMissingCount() > 0) {
      output()
          .note(
              "Not included, because they did not respond: "
                  + String.join(", ", coverage.getMissingList()));
    }
    if (coverage.getExcludedCount() > 0) {
      output()
          .note(
              "Not included, because members and mirrors report separately (see --mirror): "
                  + String.join(", ", coverage.getExcludedList()));
    }
    if (coverage.getRestricted())
      output().note("Only your own clients and the data that you may read are named.");
  }

  /** Formats a client as {@code NAME@HOST (USER)}, or a user as its name. */
  private static String describe(ClientId client) {
    if (client.getHost().isEmpty())
      return client.getUser().isEmpty() ? "-" : escape(client.getUser());
    String name = client.getName().isEmpty() ? "" : client.getName() + "@";
    return escape(
        name
            + client.getHost()
            + (client.getUser().isEmpty() ? "" : " (" + client.getUser() + ")"));
  }

  private static String describe(LoadTarget target) {
    return target.getKind().isEmpty() ? "-" : target.getKind() + " " + name(target);
  }

  private static String name(LoadTarget target) {
    if (target.getName().isEmpty()) return "\"\"";
    return TsvEscaper.escape(Bytes.of(target.getName().toByteArray()))
        + (target.getTruncated() ? "..." : "");
  }

  private static String escape(String text) {
    return TsvEscaper.escape(Bytes.utf8(text));
  }

  private static String bound(boolean estimated) {
    return estimated ? ">=" : "";
  }

  /** Formats a figure of a table. Zero is a dash, because it is meaningless as a lower bound. */
  private static String figure(String bound, long value, LongFunction<String> format) {
    return value == 0 ? "-" : bound + format.apply(value);
  }

  private static String duration(long micros) {
    return micros < 1_000_000
        ? String.format(Locale.ROOT, "%.1fms", micros / 1000.0)
        : DurationFormat.of(Duration.ofMillis(micros / 1000));
  }
}
