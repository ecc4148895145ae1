package io.quorate.cli.replication;

import io.quorate.cli.data.UncommittedOutput;
import io.quorate.cli.output.Output;
import io.quorate.client.PromotionResult;
import io.quorate.json.Json;

/** Prints what became of the cluster's leadership, or would. */
public final class PromotionOutput {
  private PromotionOutput() {}

  /** The plan before the deed, for people. */
  public static void announce(Output output, PromotionResult plan) {
    output.note("Plan: " + plan.message() + ".");
  }

  public static void print(Output output, PromotionResult promotion) {
    if (output.json()) {
      var fields =
          Json.fields()
              .add("from", promotion.from())
              .add("to", promotion.to())
              .add("done", promotion.done())
              .add("epoch", promotion.epoch())
              .add("unavailable_ms", promotion.unavailable().toMillis())
              .add("message", promotion.message());
      promotion
          .pending()
          .ifPresent(pending -> fields.add("pending", UncommittedOutput.json(pending)));
      output.document(fields);
    } else {
      output.line(promotion.message() + ".");
      promotion
          .pending()
          .map(UncommittedOutput::lines)
          .ifPresent(lines -> lines.forEach(output::line));
    }
  }
}
