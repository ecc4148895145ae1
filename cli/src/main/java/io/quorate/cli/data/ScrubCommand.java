package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Plural;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScrubReport;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate scrub}. */
@Command(
    name = "scrub",
    description = {
      "Compares what all nodes have on their disks, as of one log entry, and names what differs.",
      "Writes go on. A node that has not what most have halts; quorate replication resync heals"
          + " it.",
      "Exit code 1 when something differs, 4 when not all was checked."
    },
    footer = {
      "",
      "Examples:",
      "  quorate scrub",
      "  quorate scrub --last       the last one, as by scrub.interval"
    })
public final class ScrubCommand extends ClientCommand {
  private static final int POLL_MS = 200;

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Compare only this node with the leader.")
  private String node = "";

  @Option(names = "--last", description = "Only show what the last one has found.")
  private boolean last;

  @Mixin private ByteEncodingOptions forms = new ByteEncodingOptions();

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var scrub = last ? client.admin().scrub() : await(client);
    if (output().json()) output().document(json(scrub));
    else print(scrub);
    return switch (scrub.result()) {
      case MATCH, RUNNING -> ExitCode.DONE;
      case DIFFER -> ExitCode.FAILED;
      case NONE, NOT_CHECKED -> ExitCode.UNKNOWN;
    };
  }

  private ScrubReport await(QuorateClient client) throws InterruptedException {
    var scrub = client.admin().beginScrub(node);
    try (var progress = new ProgressLine(terminal(), "%,d records compared"::formatted)) {
      while (scrub.result() == ScrubReport.Result.RUNNING) {
        progress.show(scrub.records());
        Thread.sleep(POLL_MS);
        scrub = client.admin().scrub();
      }
    }
    return scrub;
  }

  private Json.Fields json(ScrubReport scrub) {
    return Json.fields()
        .add("result", word(scrub.result()))
        .add("index", scrub.index())
        .add("keys_checked", scrub.keys())
        .add("records_checked", scrub.records())
        .add("bytes_checked", scrub.bytes())
        .add("took_ms", scrub.took().toMillis())
        .add("differences", scrub.differences().stream().map(this::json).toList())
        .add("more", scrub.more())
        .add(
            "nodes",
            scrub.nodes().stream()
                .map(
                    each ->
                        Json.fields()
                            .add("id", each.name())
                            .add("result", word(each.result()))
                            .add("reason", each.reason()))
                .toList());
  }

  private Json.Fields json(ScrubReport.Difference difference) {
    return forms
        .addKey(
            Json.fields().add("kind", difference.kind()).add("collection", difference.collection()),
            difference.key())
        .add("wrong", difference.wrong())
        .add("absent", difference.absent())
        .add("unsound", difference.unsound())
        .add("same", difference.parties());
  }

  private void print(ScrubReport scrub) {
    if (scrub.result() == ScrubReport.Result.NONE) {
      output().line("nothing has been compared since the start of the node that leads");
      return;
    }
    output()
        .line(
            "%s: %s, %s in all, at log index %d, in %.1f s"
                .formatted(
                    word(scrub.result()).replace('_', ' '),
                    Plural.of(scrub.keys(), "key"),
                    Plural.of(scrub.records(), "record"),
                    scrub.index(),
                    scrub.took().toMillis() / 1e3));
    for (var each : scrub.nodes()) {
      if (!each.reason().isEmpty()) {
        var unchecked = each.result() == ScrubReport.Result.NOT_CHECKED ? " was not checked" : "";
        output().line("%s%s: %s".formatted(each.name(), unchecked, each.reason()));
      }
    }
    if (!scrub.differences().isEmpty()) {
      var table = new Table("WHAT", "KEY", "WRONG ON", "SAME ON", "");
      scrub.differences().forEach(each -> addTo(table, each));
      output().text("\n" + table + (scrub.more() ? "and more\n" : ""));
    }
  }

  private void addTo(Table table, ScrubReport.Difference difference) {
    table.row(
        difference.kind(),
        (difference.collection().isEmpty() ? "" : difference.collection() + ": ")
            + forms.keyLine(difference.key()),
        difference.wrong().isEmpty() ? "?" : String.join(", ", difference.wrong()),
        difference.parties(),
        remarks(difference));
  }

  private static String remarks(ScrubReport.Difference difference) {
    return Stream.of(
            difference.absent().isEmpty()
                ? ""
                : "absent on " + String.join(", ", difference.absent()),
            difference.unsound().isEmpty()
                ? ""
                : "own checksum wrong on " + String.join(", ", difference.unsound()))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining("; "));
  }

  private static String word(ScrubReport.Result result) {
    return result.name().toLowerCase(Locale.ROOT);
  }
}
