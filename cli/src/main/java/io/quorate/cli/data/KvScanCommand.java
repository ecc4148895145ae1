package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.EmptyArgumentCheck;
import io.quorate.cli.ExitCode;
import io.quorate.client.CountResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.server.api.InRange;
import io.quorate.server.http.v1.KeyRoutes.ListKeysResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "scan",
    description = {
      "Lists the keys that start with PREFIX, in order, from a consistent snapshot.",
      "Prints one tab-separated key and value per line. With -o json, prints one object:"
          + " {\"items\":[…],\"next_page\",\"header\"}."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv scan user:",
      "  quorate kv scan user: --limit 100 -o json"
    })
final class KvScanCommand extends ClientCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Key prefix (default: all keys).")
  @EmptyArgumentCheck.Allowed
  private String prefix = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of keys. Prints a page token if more remain.")
  @InRange
  private int limit;

  @Option(
      names = "--page",
      paramLabel = "TOKEN",
      description =
          "Continues a previous scan of the same prefix, order and revision, on the same"
              + " snapshot. A token is valid for about 60 s.")
  private @Nullable String page;

  @Option(names = "--keys-only", description = "Prints only the keys.")
  private boolean keysOnly;

  @Option(names = "--descending", description = "Lists the keys from last to first.")
  private boolean descending;

  @Option(
      names = "--count-only",
      description = "Prints only the number of keys, up to --limit. With -o json, it is \"count\".")
  private boolean countOnly;

  @Option(
      names = "--at-revision",
      paramLabel = "REVISION",
      description = "Reads the state at a recent revision. Requires watch.previous_values.")
  @InRange
  private @Nullable Long revision;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private ReadOptions read = new ReadOptions();

  @Override
  protected int run(QuorateClient client) {
    var kv = read.applyTo(client.kv());
    var options = ScanOptions.prefix(encoding.key(prefix)).withLimit(limit);
    if (keysOnly) options = options.withKeysOnly();
    if (descending) options = options.withDescendingOrder();
    if (revision != null) options = options.atRevision(revision);
    if (countOnly) {
      if (page != null) throw CommandFailure.usage("--count-only cannot be combined with --page");
      print(kv.count(options));
    } else {
      new ScanPrinter(output(), encoding, options).print(kv, page);
    }
    return ExitCode.OK;
  }

  private void print(CountResult result) {
    if (output().json()) {
      var header = ApiRecords.header(result.header());
      output().response(new ListKeysResponse(List.of(), result.count(), null, header));
    } else {
      output().line(Long.toString(result.count()));
    }
  }
}
