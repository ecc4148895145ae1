package io.quorate.cli.replication;

import io.quorate.cli.data.UncommittedOutput;
import io.quorate.cli.output.Output;
import io.quorate.client.PromotionResult;
import io.quorate.json.Json;

/** Prints the plan or the result of a promotion, recovery or mode change. */
public final class PromotionOutput {
  private PromotionOutput() {}

  /** Prints the plan to stderr before it is executed. Does nothing in JSON mode. */
  public static void printPlan(Output output, PromotionResult plan) {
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
          .uncommittedWrites()
          .ifPresent(pending -> fields.add("pending", UncommittedOutput.json(pending)));
      output.document(fields);
    } else {
      output.line(promotion.message() + ".");
      promotion
          .uncommittedWrites()
          .map(UncommittedOutput::lines)
          .ifPresent(lines -> lines.forEach(output::line));
    }
  }
}
