package io.quorate.cli.data;

import io.quorate.cli.output.Output;
import io.quorate.client.DeleteRangeResult;
import io.quorate.json.Json;

/** Prints the result of a range delete. */
final class DeletedRange {
  private DeletedRange() {}

  static void print(Output output, DeleteRangeResult result) {
    if (output.json()) {
      output.document(
          WriteOptions.add(Json.fields().add("deleted", result.deleted()), result.write()));
    } else {
      var keys = result.deleted() == 1 ? " key, " : " keys, ";
      output.line("deleted " + result.deleted() + keys + WriteOptions.text(result.write()));
    }
  }
}
