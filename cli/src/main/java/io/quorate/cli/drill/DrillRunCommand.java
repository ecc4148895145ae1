package io.quorate.cli.drill;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.drill.Drill;
import io.quorate.harness.drill.DrillRun;
import io.quorate.harness.drill.ReportFile;
import io.quorate.harness.drill.ReportJson;
import io.quorate.harness.drill.ReportText;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import io.quorate.text.SpellingSuggestions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code quorate drill run}, which runs one drill (a fault-injection test) and prints
 * its report.
 */
@Command(
    name = "run",
    description = {
      "Injects a fault under load, reverts it, and reports the effect on clients.",
      "The drill runs only if all voters are healthy and the cluster can tolerate the fault.",
      "The fault is always reverted and the drill's keys are deleted, even after Ctrl-C.",
      "Exit codes: 0 if the drill passed, 1 if it failed, 5 if a safety check rejected it."
    },
    footer = {
      "",
      "Examples:",
      "  quorate drill run --list",
      "  quorate drill run leader-kill",
      "  quorate drill run rolling-restart --max-gap 500ms --report upgrade.html",
      "  quorate drill run step-down --endpoints db1:7400,db2:7400 -o json"
    })
final class DrillRunCommand extends Subcommand {
  /**
   * The default for {@code --max-gap}, the longest write outage that a drill may cause and still
   * pass. The value equals the client's default timeout, so a longer outage would cause errors in
   * an application with default settings.
   */
  private static final Duration DEFAULT_MAX_GAP = Duration.ofSeconds(5);

  private static final int SEED_BOUND = 1_000_000;

  @Parameters(arity = "0..1", paramLabel = "NAME", description = "Name of the drill.")
  private String name = "";

  @Option(names = "--list", description = "Lists the available drills instead of running one.")
  private boolean list;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed. Use the seed of an earlier run to repeat its random choices.")
  @InRange(min = Long.MIN_VALUE)
  private @Nullable Long seed;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Also writes the report to this file, as HTML (.html) or JSON (.json).")
  private @Nullable Path report;

  @Option(
      names = "--history",
      paramLabel = "FILE",
      description =
          "New file in which to record the history of client operations (default: a file next to"
              + " the report, or in the working directory).")
  private @Nullable Path history;

  @Option(
      names = "--max-gap",
      paramLabel = "DURATION",
      description =
          "Fails the drill if no write is acknowledged for longer than this (default: 5s, the"
              + " default client timeout).")
  private Duration maxGap = DEFAULT_MAX_GAP;

  @Override
  public Integer call() throws Exception {
    if (list != name.isEmpty()) throw usage("specify either NAME or --list");
    if (list) return printDrills();
    var drill =
        Drill.named(name)
            .orElseThrow(() -> {
              var known = Drill.names(Arrays.stream(Drill.values()));
              return usage(
                  "unknown drill '%s'%s\nAvailable drills: %s"
                      .formatted(
                          name, SpellingSuggestions.hint(name, known), String.join(", ", known)));
            });
    var file = reportFile();
    var historyPath = historyFile(drill);
    var result = DrillRun.of(config(drill, historyPath));
    if (file.isPresent()) file.get().write(result);
    if (output().json()) {
      output().document(ReportJson.of(result));
    } else {
      output().text(ReportText.of(result));
      if (report != null) output().note("report written to " + report);
    }
    return result.passed() ? ExitCode.OK : ExitCode.FAILED;
  }

  private int printDrills() {
    var table = new Table("DRILL", "WORKS ON", "DESCRIPTION");
    var json = new ArrayList<Json.Fields>();
    for (var drill : Drill.values()) {
      table.row(drill, drill.needsHost() ? "local clusters" : "any cluster", drill.description());
      json.add(
          Json.fields()
              .add("drill", drill.toString())
              .add("requires_host", drill.needsHost())
              .add("description", drill.description()));
    }
    if (output().json()) output().document(json);
    else output().text(table.toString());
    return ExitCode.OK;
  }

  private Optional<ReportFile> reportFile() {
    if (report == null) return Optional.empty();
    var file = ReportFile.of(report);
    if (file.isEmpty()) {
      throw usage(
          "--report must be a .html or .json file in an existing directory; found " + report);
    }
    return file;
  }

  private Path historyFile(Drill drill) {
    var file = history != null ? history : defaultHistory(drill);
    var absolute = file.toAbsolutePath().normalize();
    if (Files.exists(absolute))
      throw usage(file + " already exists; use --history to choose a new file");
    var directory = absolute.getParent();
    if (directory == null || !Files.isDirectory(directory)) {
      throw usage("the parent directory of " + file + " does not exist");
    }
    return absolute;
  }

  private Path defaultHistory(Drill drill) {
    if (report != null) return Path.of(report.toString().replaceFirst("\\.\\w+$", "") + ".jsonl");
    var time =
        DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT)
            .format(LocalDateTime.now(ZoneId.systemDefault()));
    return Path.of("drill-%s-%s.jsonl".formatted(drill, time));
  }

  private DrillRun.Config config(Drill drill, Path historyPath) throws IOException {
    var local = LocalCluster.find(root().dataDirectory(), terminal().environment());
    var given = root().explicitEndpoints();
    var host = local.filter(cluster -> given.isEmpty() || cluster.file().owns(given.get()));
    if (drill.needsHost() && host.isEmpty()) throw localClusterRequired(drill, local, given);
    var files = new ArrayList<>(List.of(historyPath));
    if (report != null) files.add(report.toAbsolutePath().normalize());
    var endpoints = given.or(() -> host.map(LocalCluster::endpoints)).orElseGet(root()::endpoints);
    return new DrillRun.Config(
        drill,
        drill::plan,
        seed != null ? seed : new Random().nextInt(SEED_BOUND),
        maxGap,
        root().timeout(),
        () -> root().clientBuilder(endpoints),
        host,
        historyPath,
        files,
        output()::note);
  }

  private CommandFailure localClusterRequired(
      Drill drill, Optional<LocalCluster> local, Optional<List<String>> given) {
    var reason =
        local.isEmpty()
            ? "there is none in "
                + root().dataDirectory()
                + " (use --data to specify another directory)"
            : "the endpoints %s do not belong to the local cluster in %s"
                .formatted(String.join(",", given.orElse(List.of())), root().dataDirectory());
    return CommandFailure.refused(
        "%s requires a local cluster started with `quorate up`, but %s. Drills that work on any cluster: %s"
            .formatted(drill, reason, String.join(", ", Drill.withoutHost())));
  }
}
