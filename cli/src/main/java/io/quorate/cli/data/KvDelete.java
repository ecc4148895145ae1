package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.DeleteOptions;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate kv delete}. */
@Command(
    name = "delete",
    aliases = "del",
    description = "Deletes a key; done, too, when there is no such key.",
    footer = {
      "",
      "Examples:",
      "  quorate kv delete user:1",
      "  quorate kv delete --prefix session:",
      "  quorate kv delete --all"
    })
final class KvDelete extends ClientCommand {
  @Parameters(arity = "0..1", paramLabel = "KEY", description = "The key.")
  private @Nullable String key;

  @Option(names = "--prefix", description = "Deletes every key that starts with KEY.")
  private boolean prefix;

  @Option(names = "--all", description = "Deletes every key of the cluster, after a question.")
  private boolean all;

  @Option(names = "--yes", description = "With --all: does not ask.")
  private boolean yes;

  @Option(
      names = "--if-version",
      paramLabel = "N",
      description = "Only if the key has this version.")
  private @Nullable Long version;

  @Option(names = "--previous", description = "Shows what was deleted.")
  private boolean previous;

  @Mixin private ByteEncodingOptions forms = new ByteEncodingOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) throws IOException {
    if ((prefix || all) && (version != null || previous)) {
      throw usage("--prefix and --all go with neither --if-version nor --previous");
    }
    var kv = write.of(client.kv());
    if (all) {
      if (key != null || prefix) throw usage("--all deletes every key; it goes with no KEY");
      if (!yes) Confirmation.ask(terminal(), "This deletes every key of the cluster.");
      DeletedRange.print(output(), kv.deleteAll());
      return ExitCode.DONE;
    }
    if (key == null) throw usage("name the KEY");
    var bytes = forms.key(key);
    if (prefix) {
      DeletedRange.print(output(), kv.deletePrefix(bytes));
      return ExitCode.DONE;
    }
    var result = kv.delete(bytes, options());
    if (output().json()) {
      var fields = forms.addKey(Json.fields(), bytes).add("deleted", result.deleted());
      WriteOptions.add(fields, result.write());
      result.previous().ifPresent(old -> fields.add("previous", forms.record(old, false)));
      output().document(fields);
    } else {
      output()
          .line(
              (result.deleted() ? "deleted, " : "there was no such key, ")
                  + WriteOptions.text(result.write()));
      result
          .previous()
          .ifPresent(
              old -> output().line("it was version " + old.version() + ": " + forms.line(old)));
    }
    return ExitCode.DONE;
  }

  private DeleteOptions options() {
    var options = DeleteOptions.defaults();
    if (version != null) options = options.ifVersion(version);
    return previous ? options.withPrevious() : options;
  }
}
