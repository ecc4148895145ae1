package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.DeleteOptions;
import io.quorate.client.QuorateClient;
import io.quorate.server.http.v1.KeyRoutes.DeleteKeyResponse;
import io.quorate.server.http.v1.KeyRoutes.KeyDeleteResult;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "delete",
    aliases = "del",
    description = "Deletes a key. Succeeds even if the key does not exist.",
    footer = {
      "",
      "Examples:",
      "  quorate kv delete user:1",
      "  quorate kv delete --prefix session:",
      "  quorate kv delete --all"
    })
final class KvDeleteCommand extends ClientCommand {
  @Parameters(arity = "0..1", paramLabel = "KEY", description = "Key to delete.")
  private @Nullable String key;

  @Option(names = "--prefix", description = "Deletes every key that starts with KEY.")
  private boolean prefix;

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

  @Option(names = "--previous", description = "Prints the deleted key and value.")
  private boolean previous;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) throws IOException {
    if ((prefix || all) && (revision != null || version != null || previous)) {
      throw usage(
          "--prefix and --all cannot be combined with --if-revision, --if-version or --previous");
    }
    var kv = write.applyTo(client.kv());
    if (all) {
      if (key != null || prefix) throw usage("--all cannot be combined with KEY or --prefix");
      if (!yes) ConfirmationPrompt.require(terminal(), "This deletes every key in the cluster.");
      KvDeleteRangeCommand.print(output(), kv.deleteAll());
      return ExitCode.OK;
    }
    if (key == null) throw usage("specify KEY or --all");
    var bytes = encoding.key(key);
    if (prefix) {
      KvDeleteRangeCommand.print(output(), kv.deletePrefix(bytes));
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

  private DeleteOptions options() {
    var options = DeleteOptions.defaults();
    if (revision != null) options = options.ifRevision(revision);
    if (version != null) options = options.ifVersion(version);
    return previous ? options.withPrevious() : options;
  }
}
