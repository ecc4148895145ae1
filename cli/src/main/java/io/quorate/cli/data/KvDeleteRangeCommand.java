package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.DeleteRangeResult;
import io.quorate.client.QuorateClient;
import io.quorate.server.http.v1.KeyRoutes.DeleteKeysResponse;
import io.quorate.server.http.v1.KeyRoutes.RangeDeleteResult;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "delete-range",
    description =
        "Deletes the keys from START (inclusive) to END (exclusive), in atomic batches of at most"
            + " 1,000.",
    footer = {
      "",
      "Examples:",
      "  quorate kv delete-range log:2024 log:2025",
      "  quorate kv delete-range log:2024 --to-last"
    })
final class KvDeleteRangeCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "START", description = "The first key to delete.")
  private String start = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "END",
      description = "The end of the range (exclusive).")
  private @Nullable String end;

  @Option(names = "--to-last", description = "Deletes through the last key. Use instead of END.")
  private boolean toLast;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) {
    if ((end == null) != toLast) throw usage("specify either END or --to-last");
    var kv = write.applyTo(client.kv());
    var first = encoding.key(start);
    print(output(), end == null ? kv.deleteFrom(first) : kv.deleteRange(first, encoding.key(end)));
    return ExitCode.OK;
  }

  static void print(Output output, DeleteRangeResult result) {
    if (output.json()) {
      var deleted = new RangeDeleteResult(result.deleted(), false);
      output.response(new DeleteKeysResponse(deleted, ApiRecords.receipt(result.write())));
    } else {
      var keys = PluralFormatter.of(result.deleted(), "key");
      output.line("deleted " + keys + ", " + WriteOptions.text(result.write()));
    }
  }
}
