package io.quorate.cli.data;

import io.quorate.cli.output.Output;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.ResponseHeader;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.v1.KeyRecord;
import io.quorate.server.http.v1.KeyRoutes.ListKeysResponse;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs a key range scan and prints the key-value pairs as they arrive. */
final class ScanPrinter {
  private final Output output;
  private final ByteEncodingOptions encoding;
  private final ScanOptions options;
  private long printed;

  ScanPrinter(Output output, ByteEncodingOptions encoding, ScanOptions options) {
    this.output = output;
    this.encoding = encoding;
    this.options = options;
  }

  /**
   * Prints the scanned key-value pairs. The scan resumes at the given page token, or starts at the
   * first key if the token is null.
   */
  void print(Kv kv, @Nullable String page) {
    if (options.limit() == 0 && page == null) scanAll(kv);
    else scanPages(kv, page);
  }

  private void scanAll(Kv kv) {
    try (var cursor = kv.scan(options)) {
      for (var pair : cursor) show(pair);
      finish(Optional.empty(), cursor.header());
    }
  }

  /**
   * Fetches pages until the requested number of keys is reached or no keys remain. One page may not
   * be enough, because the server also limits the size of a page in bytes.
   */
  private void scanPages(Kv kv, @Nullable String page) {
    var limit = options.limit();
    var response = page == null ? kv.scanPage(options) : kv.scanPage(options, page);
    response.kvs().forEach(this::show);
    while (response.next().isPresent() && (limit == 0 || printed < limit)) {
      response = next(kv, response);
      response.kvs().forEach(this::show);
    }
    finish(response.next(), response.header());
  }

  private ScanPage next(Kv kv, ScanPage previous) {
    var limit = options.limit();
    var rest = limit == 0 ? options : options.withLimit((int) (limit - printed));
    return kv.scanPage(rest, previous.next().orElseThrow());
  }

  private void show(KeyValue pair) {
    var keysOnly = options.keysOnly();
    if (output.json()) {
      var record = KeyRecord.of(ApiRecords.encode(pair), !keysOnly);
      output.text((printed == 0 ? "{\"items\":[" : ",") + ApiJson.toText(record));
    } else {
      output.line(keysOnly ? encoding.keyLine(pair.key()) : encoding.line(pair));
    }
    printed++;
  }

  private void finish(Optional<String> next, ResponseHeader header) {
    if (output.json()) {
      // The items have been printed, so only the end of the response remains.
      var response =
          ApiJson.toText(
              new ListKeysResponse(List.of(), null, next.orElse(null), ApiRecords.header(header)));
      output.line(printed == 0 ? response : response.substring(response.indexOf(']')));
    } else {
      next.ifPresent(token -> output.note("more: --page " + token));
    }
  }
}
