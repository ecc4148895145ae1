package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "import",
    description = {
      "Imports key-value pairs from a file, using concurrent puts.",
      "Progress is saved in FILE.progress, so running the same command again resumes an interrupted"
          + " import.",
      "A malformed line stops the import with exit code 2. The preceding lines are imported; the"
          + " malformed line is not.",
      "Tentative acknowledgments (sent before commit) are accepted only with --concern primary."
          + " Keys that are then lost in a failover still count as imported; use --restart to write"
          + " them again."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv import users.tsv",
      "  quorate kv export --prefix user: | quorate --endpoints other:7400 kv import --format jsonl"
          + " -",
      "  quorate kv import --jrt --prefix jdk/"
    })
final class KvImportCommand extends ClientCommand {
  @Mixin private KeyValueSourceOptions source = new KeyValueSourceOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  @Option(
      names = "--window",
      paramLabel = "N",
      description = "Maximum number of puts in flight (default: 256).")
  @InRange(max = 10_000)
  private int window = 256;

  @Option(
      names = "--resume-file",
      paramLabel = "FILE",
      description = "File in which to save progress (default: FILE.progress).")
  private @Nullable Path resumeFile;

  @Option(
      names = "--restart",
      description = "Starts at the first line and ignores earlier progress.")
  private boolean restart;

  @Override
  protected int run(QuorateClient client) throws IOException, InterruptedException {
    var pairs = source.pairs(terminal());
    var journal = new ImportJournal(resumeFile());
    if (restart) journal.delete();
    var importer =
        new KeyValueImporter(
            write.applyCommittedTo(client.kv()).async(), window, journal, progress());
    var summary = importer.run(pairs);
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("keys", summary.keys())
                  .add("resumed_after", summary.resumedFrom())
                  .add("bytes", summary.bytes())
                  .add("seconds", summary.seconds())
                  .add("keys_per_second", Math.round(summary.rate())));
    } else {
      output()
          .line(
              "imported %s, %s, in %.1f s: %,.0f keys/s%s"
                  .formatted(
                      PluralFormatter.of(summary.keys(), "key"),
                      PluralFormatter.of(summary.bytes(), "byte"),
                      summary.seconds(),
                      summary.rate(),
                      summary.resumedFrom() == 0
                          ? ""
                          : ", resumed after " + PluralFormatter.of(summary.resumedFrom(), "key")));
    }
    return ExitCode.OK;
  }

  private Optional<Path> resumeFile() {
    if (resumeFile != null) return Optional.of(resumeFile);
    return source.file().map(file -> file.resolveSibling(file.getFileName() + ".progress"));
  }

  private ProgressLine progress() {
    return new ProgressLine(terminal(), count -> "imported " + PluralFormatter.of(count, "key"));
  }
}
