package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.EmptyArgumentCheck;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanCursor;
import io.quorate.client.ScanOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    description = {
      "Exports a consistent snapshot of the keys and values as JSONL or TSV.",
      "`kv import` reads the output back byte for byte. A key with a time to live is exported with"
          + " the time that remains, which starts again when it is imported. Keys that have a lease"
          + " are skipped, because their copies would never expire. Revisions and versions are not"
          + " exported."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv export users.tsv --prefix user:",
      "  quorate kv export > all.jsonl"
    })
final class KvExportCommand extends ClientCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "Output file, compressed if its name ends with .gz (default: -, for stdout).")
  private @Nullable Path file;

  @Option(
      names = "--prefix",
      paramLabel = "P",
      description = "Exports only the keys with this prefix.")
  @EmptyArgumentCheck.Allowed
  private String prefix = "";

  @Option(
      names = "--format",
      paramLabel = "tsv|jsonl",
      description =
          "Output format (default: tsv for .tsv files; jsonl for other files and stdout).")
  private LineFormat.@Nullable Name format;

  @Option(names = "--base64", description = "Encodes keys and values as base64. TSV only.")
  private boolean base64;

  @Mixin private ReadOptions read = new ReadOptions();

  private long leased;

  @Override
  protected int run(QuorateClient client) throws IOException {
    var lines = lineFormat();
    try (var cursor = read.applyTo(client.kv()).scan(ScanOptions.prefix(prefix))) {
      var count = ExportOutput.write(file, terminal(), out -> write(out, lines, cursor));
      var skipped =
          leased == 0 ? "" : "; skipped " + PluralFormatter.of(leased, "key") + " with a lease";
      output().note("exported " + PluralFormatter.of(count, "key") + skipped);
    }
    return ExitCode.OK;
  }

  private long write(OutputStream out, LineFormat lines, ScanCursor cursor) throws IOException {
    var count = 0L;
    try (var progress =
        new ProgressLine(terminal(), keys -> "exported " + PluralFormatter.of(keys, "key"))) {
      for (var kv : cursor) {
        // A scan can return a key that has expired but has not been deleted yet.
        if (kv.ttl().filter(Duration::isZero).isPresent()) continue;
        if (kv.leaseId().isPresent()) {
          leased++;
          continue;
        }
        var line = lines.write(kv.key(), kv.value(), kv.ttl());
        out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        progress.show(++count);
      }
    }
    return count;
  }

  private LineFormat lineFormat() {
    var tsv =
        format == null
            ? file != null && FileEncodings.uncompressedName(file.toString()).endsWith(".tsv")
            : format == LineFormat.Name.TSV;
    if (base64 && !tsv)
      throw usage("--base64 applies only to TSV; JSONL uses base64 automatically for binary data");
    if (!tsv) return LineFormat.JSONL;
    return base64 ? LineFormat.TSV_BASE64 : LineFormat.TSV;
  }
}
