package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.server.api.InRange;
import io.quorate.server.http.v1.KeyRecord;
import io.quorate.server.http.v1.KeyRoutes.GetKeyResponse;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "get",
    description = {
      "Prints the value of a key.",
      "The value is printed byte for byte, followed by a newline. On a terminal, control characters"
          + " are shown as \\xNN.",
      "If the key does not exist, exits with 1 and prints nothing to stdout."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv get user:1",
      "  quorate kv get user: --prefix",
      "  quorate kv get photo:1 --raw > ada.jpg",
      "  quorate kv get user:1 --consistency bounded:500ms --preference nearest -o json"
    })
final class KvGetCommand extends ClientCommand {
  @Parameters(paramLabel = "KEY", description = "Key to read.")
  private String key = "";

  @Option(names = "--raw", description = "Prints the value without escaping or a trailing newline.")
  private boolean raw;

  @Option(
      names = "--prefix",
      description =
          "Prints every key that starts with KEY and its value, as `quorate kv scan` does.")
  private boolean prefix;

  @Option(
      names = "--at-revision",
      paramLabel = "REVISION",
      description = "Reads the state at a recent revision. Requires watch.previous_values.")
  @InRange
  private @Nullable Long revision;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private ReadOptions read = new ReadOptions();

  KvGetCommand() {}

  KvGetCommand(String key) {
    this.key = key;
  }

  @Override
  protected int run(QuorateClient client) {
    if (prefix) {
      if (raw) throw usage("--prefix cannot be combined with --raw");
      var options = ScanOptions.prefix(encoding.key(key));
      if (revision != null) options = options.atRevision(revision);
      new ScanPrinter(output(), encoding, options).print(read.applyTo(client.kv()), null);
      return ExitCode.OK;
    }
    var view = read.applyTo(client.kv());
    var result =
        revision == null ? view.get(encoding.key(key)) : view.get(encoding.key(key), revision);
    var kv = result.kv().orElseThrow(() -> CommandFailure.notFound("key " + key + " not found"));
    if (output().json()) {
      var record = KeyRecord.of(ApiRecords.encode(kv));
      output().response(new GetKeyResponse(record, ApiRecords.header(result.header())));
    } else {
      print(kv.value());
    }
    return ExitCode.OK;
  }

  private void print(Bytes value) {
    if (encoding.valueEncoding() == ByteEncoding.TEXT) {
      var escaped = TsvEscaper.escapeControls(value.utf8());
      if (escaped.equals(value.utf8()) || raw || !terminal().interactive())
        output().raw(value.toByteArray());
      else output().text(escaped);
    } else output().text(encoding.valueEncoding().encode(value));
    if (!raw) output().text("\n");
  }
}
