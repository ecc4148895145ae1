package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScrubReport;
import io.quorate.harness.text.Table;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code quorate scrub}, which checks that the nodes store identical data. */
@Command(
    name = "scrub",
    description = {
      "Compares the data on all nodes' disks at one log index, and lists the differences.",
      "Writes continue during a scrub. A node whose data differs from the majority halts; repair it"
          + " with `quorate node resync`.",
      "Exits with 1 if differences are found, or 4 if the check is incomplete."
    },
    footer = {
      "",
      "Examples:",
      "  quorate scrub",
      "  quorate scrub --last       # show the latest result, e.g. of a scrub.interval run"
    })
public final class ScrubCommand extends ClientCommand {
  private static final int POLL_INTERVAL_MS = 200;

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Compares only this node with the leader.")
  private String node = "";

  @Option(
      names = "--last",
      description = "Shows the result of the latest scrub without starting a new one.")
  private boolean last;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var scrub = last ? client.admin().scrubReport() : runScrub(client);
    if (output().json()) output().response(lastReply(io.quorate.proto.v1.ScrubReport.class));
    else print(scrub);
    return switch (scrub.result()) {
      case MATCH, RUNNING -> ExitCode.OK;
      case MISMATCH -> ExitCode.FAILED;
      case NONE, NOT_CHECKED -> ExitCode.UNKNOWN;
    };
  }

  private ScrubReport runScrub(QuorateClient client) throws InterruptedException {
    var scrub = client.admin().startScrub(node);
    try (var progress = new ProgressLine(terminal(), "%,d records compared"::formatted)) {
      while (scrub.result() == ScrubReport.Result.RUNNING) {
        progress.show(scrub.records());
        Thread.sleep(POLL_INTERVAL_MS);
        scrub = client.admin().scrubReport();
      }
    }
    return scrub;
  }

  private void print(ScrubReport scrub) {
    if (scrub.result() == ScrubReport.Result.NONE) {
      output().line("no scrub has run since the leader started");
      return;
    }
    output()
        .line(
            "%s: %s, %s in total, at log index %d, in %.1f s"
                .formatted(
                    label(scrub.result()).replace('_', ' '),
                    PluralFormatter.of(scrub.keys(), "key"),
                    PluralFormatter.of(scrub.records(), "record"),
                    scrub.index(),
                    scrub.duration().toMillis() / 1e3));
    for (var each : scrub.nodes()) {
      if (!each.reason().isEmpty()) {
        var unchecked = each.result() == ScrubReport.Result.NOT_CHECKED ? " was not checked" : "";
        output().line("%s%s: %s".formatted(each.name(), unchecked, each.reason()));
      }
    }
    if (!scrub.differences().isEmpty()) {
      var table = new Table("WHAT", "KEY", "WRONG ON", "SAME ON", "");
      scrub.differences().forEach(each -> addTo(table, each));
      output().text("\n" + table + (scrub.truncated() ? "and more\n" : ""));
    }
  }

  private void addTo(Table table, ScrubReport.Difference difference) {
    table.row(
        difference.kind(),
        (difference.collection().isEmpty() ? "" : difference.collection() + ": ")
            + encoding.keyLine(difference.key()),
        difference.divergent().isEmpty() ? "?" : String.join(", ", difference.divergent()),
        difference.groups(),
        remarks(difference));
  }

  private static String remarks(ScrubReport.Difference difference) {
    return Stream.of(
            difference.absent().isEmpty()
                ? ""
                : "absent on " + String.join(", ", difference.absent()),
            difference.corrupt().isEmpty()
                ? ""
                : "checksum mismatch on " + String.join(", ", difference.corrupt()))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining("; "));
  }

  private static String label(ScrubReport.Result result) {
    return result.name().toLowerCase(Locale.ROOT);
  }
}
