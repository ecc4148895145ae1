package io.quorate.cli.data;

import com.google.common.primitives.Booleans;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.DeleteOptions;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.QuorateClient;
import io.quorate.server.http.v1.KeyRoutes.DeleteKeyResponse;
import io.quorate.server.http.v1.KeyRoutes.DeleteKeysResponse;
import io.quorate.server.http.v1.KeyRoutes.KeyDeleteResult;
import io.quorate.server.http.v1.KeyRoutes.RangeDeleteResult;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "delete",
    description = {
      "Deletes a key, or a range of keys. Succeeds even if none exists.",
      "A range is deleted in atomic batches of at most 1,000 keys."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv delete user:1",
      "  quorate kv delete --prefix session:",
      "  quorate kv delete log:2024 --end log:2025",
      "  quorate kv delete --all"
    })
final class KvDeleteCommand extends ClientCommand {
  @Parameters(arity = "0..1", paramLabel = "KEY", description = "Key to delete.")
  private @Nullable String key;

  @Option(names = "--prefix", description = "Deletes every key that starts with KEY.")
  private boolean prefix;

  @Option(
      names = "--end",
      paramLabel = "END",
      description = "Deletes the keys from KEY (inclusive) to END (exclusive).")
  private @Nullable String end;

  @Option(names = "--unbounded", description = "Deletes the keys from KEY through the last key.")
  private boolean unbounded;

  @Option(
      names = "--all",
      description = "Deletes every key in the cluster. Prompts for confirmation.")
  private boolean all;

  @Option(names = "--yes", description = "With --all, skips the confirmation prompt.")
  private boolean yes;

  @Option(
      names = "--if-revision",
      paramLabel = "N",
      description = "Deletes the key only if it has this revision.")
  private @Nullable Long revision;

  @Option(
      names = "--if-version",
      paramLabel = "N",
      description = "Deletes the key only if it has this version.")
  private @Nullable Long version;

  @Option(names = "--return-previous", description = "Prints the deleted key and value.")
  private boolean previous;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) throws IOException {
    var ranges = Booleans.countTrue(prefix, end != null, unbounded, all);
    if (ranges > 1) throw usage("specify only one of --prefix, --end, --unbounded and --all");
    if (ranges > 0 && (revision != null || version != null || previous)) {
      throw usage("--if-revision, --if-version and --return-previous apply only to a single key");
    }
    if (all == (key != null)) throw usage("specify either KEY or --all");
    var kv = write.applyTo(client.kv());
    if (key == null) {
      if (!yes) ConfirmationPrompt.require(terminal(), "This deletes every key in the cluster.");
      print(kv.deleteAll());
      return ExitCode.OK;
    }
    var bytes = encoding.key(key);
    if (ranges > 0) {
      if (end != null) print(kv.deleteRange(bytes, encoding.key(end)));
      else print(prefix ? kv.deletePrefix(bytes) : kv.deleteFrom(bytes));
      return ExitCode.OK;
    }
    var result = kv.delete(bytes, options());
    if (output().json()) {
      var deleted = new KeyDeleteResult(result.deleted(), ApiRecords.previous(result.previous()));
      output().response(new DeleteKeyResponse(deleted, ApiRecords.receipt(result.write())));
    } else {
      output()
          .line(
              (result.deleted() ? "deleted, " : "key not found, ")
                  + WriteOptions.text(result.write()));
      result
          .previous()
          .ifPresent(
              old -> output().line("deleted version " + old.version() + ": " + encoding.line(old)));
    }
    return ExitCode.OK;
  }

  private void print(DeleteRangeResult result) {
    if (output().json()) {
      var deleted = new RangeDeleteResult(result.deleted(), false);
      output().response(new DeleteKeysResponse(deleted, ApiRecords.receipt(result.write())));
    } else {
      var keys = PluralFormatter.of(result.deleted(), "key");
      output().line("deleted " + keys + ", " + WriteOptions.text(result.write()));
    }
  }

  private DeleteOptions options() {
    var options = DeleteOptions.defaults();
    if (revision != null) options = options.ifRevision(revision);
    if (version != null) options = options.ifVersion(version);
    return previous ? options.withReturnPrevious() : options;
  }
}
