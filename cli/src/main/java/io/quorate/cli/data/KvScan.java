package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.EmptyArguments;
import io.quorate.cli.ExitCode;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.QuorateClient;
import io.quorate.client.ResponseHeader;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.json.Json;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate kv scan}. */
@Command(
    name = "scan",
    description = {
      "Lists the keys that start with PREFIX, in order, from a consistent snapshot.",
      "Prints one tab-separated key and value per line. With -o json, prints one object:"
          + " {\"pairs\":[…],\"count\",\"next_page\",\"evidence\"}."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv scan user:",
      "  quorate kv scan user: --limit 100 -o json"
    })
final class KvScan extends ClientCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Key prefix (default: all keys).")
  @EmptyArguments.Allowed
  private String prefix = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of keys. Prints a page token if more remain.")
  private int limit;

  @Option(
      names = "--page",
      paramLabel = "TOKEN",
      description =
          "Continues a previous scan of the same prefix, on the same snapshot. A token is valid for"
              + " about 60 s.")
  private @Nullable String page;

  @Option(names = "--keys-only", description = "Prints only the keys.")
  private boolean keysOnly;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private ReadOptions read = new ReadOptions();

  private long printed;

  @Override
  protected int run(QuorateClient client) {
    var kv = read.applyTo(client.kv());
    var options = ScanOptions.prefix(encoding.key(prefix)).withLimit(limit);
    if (keysOnly) options = options.withKeysOnly();
    if (output().json()) output().text("{\"pairs\":[");
    if (limit == 0 && page == null) scanAll(kv, options);
    else scanPages(kv, options);
    return ExitCode.OK;
  }

  private void scanAll(Kv kv, ScanOptions options) {
    try (var cursor = kv.scan(options)) {
      for (var pair : cursor) show(pair);
      finish(Optional.empty(), cursor.header());
    }
  }

  /**
   * Fetches pages until the limit is reached or no keys remain. One page may not be enough, because
   * pages are also limited in bytes.
   */
  private void scanPages(Kv kv, ScanOptions options) {
    var response = page == null ? kv.scanPage(options) : kv.scanPage(options, page);
    response.kvs().forEach(this::show);
    while (response.next().isPresent() && (limit == 0 || printed < limit)) {
      response = next(kv, options, response);
      response.kvs().forEach(this::show);
    }
    finish(response.next(), response.header());
  }

  private ScanPage next(Kv kv, ScanOptions options, ScanPage previous) {
    var rest = limit == 0 ? options : options.withLimit((int) (limit - printed));
    return kv.scanPage(rest, previous.next().orElseThrow());
  }

  private void show(KeyValue pair) {
    if (output().json())
      output().text((printed == 0 ? "" : ",") + Json.text(encoding.record(pair, keysOnly)));
    else output().line(keysOnly ? encoding.keyLine(pair.key()) : encoding.line(pair));
    printed++;
  }

  private void finish(Optional<String> next, ResponseHeader header) {
    if (output().json()) {
      var end =
          Json.text(
              Json.fields()
                  .add("count", printed)
                  .add("next_page", next.orElse(null))
                  .add("evidence", ResponseHeaderJson.of(header)));
      output().line("]," + end.substring(1));
    } else {
      next.ifPresent(token -> output().note("more: --page " + token));
    }
  }
}
