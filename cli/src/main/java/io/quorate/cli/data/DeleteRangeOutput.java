package io.quorate.cli.data;

import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.DeleteRangeResult;
import io.quorate.json.Json;

/** Prints the result of a range delete. */
final class DeleteRangeOutput {
  private DeleteRangeOutput() {}

  static void print(Output output, DeleteRangeResult result) {
    if (output.json()) {
      output.document(
          WriteOptions.add(Json.fields().add("deleted", result.deleted()), result.write()));
    } else {
      output.line(
          "deleted "
              + PluralFormatter.of(result.deleted(), "key")
              + ", "
              + WriteOptions.text(result.write()));
    }
  }
}
