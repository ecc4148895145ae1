package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate kv delete-range}. */
@Command(
    name = "delete-range",
    description =
        "Deletes the keys from START, inclusive, to END, exclusive, at most 1,000 atomically at a"
            + " time.",
    footer = {
      "",
      "Examples:",
      "  quorate kv delete-range log:2024 log:2025",
      "  quorate kv delete-range log:2024 --to-last"
    })
final class KvDeleteRange extends ClientCommand {
  @Parameters(index = "0", paramLabel = "START", description = "The first key to delete.")
  private String start = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "END",
      description = "The first key to keep.")
  private @Nullable String end;

  @Option(names = "--to-last", description = "Instead of END: deletes up to the last key.")
  private boolean toLast;

  @Mixin private ByteEncodingOptions forms = new ByteEncodingOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) {
    if ((end == null) != toLast) throw usage("name the range's END, or give --to-last instead");
    var kv = write.of(client.kv());
    var first = forms.key(start);
    DeletedRange.print(
        output(), end == null ? kv.deleteFrom(first) : kv.deleteRange(first, forms.key(end)));
    return ExitCode.DONE;
  }
}
