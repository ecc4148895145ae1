package io.quorate.cli.replication;

import io.quorate.cli.data.UncommittedWritesOutput;
import io.quorate.cli.output.Output;
import io.quorate.client.ErrorDetails;
import io.quorate.client.PromotionResult;
import io.quorate.client.UnsafeOperationException;
import io.quorate.json.Json;
import java.util.function.Supplier;

/** Prints the plan or the result of a promotion, recovery or mode change. */
public final class PromotionOutput {
  private PromotionOutput() {}

  /**
   * Prints the plan to stderr, runs the promotion and prints its result. If the promotion is
   * rejected, the error message omits the plan, except in JSON mode, where the plan was not
   * printed.
   */
  public static void execute(
      Output output, PromotionResult plan, Supplier<PromotionResult> promotion) {
    output.note("Plan: " + plan.message() + ".");
    try {
      print(output, promotion.get());
    } catch (UnsafeOperationException e) {
      throw output.json() ? e : withoutPlan(e, plan.message());
    }
  }

  /**
   * Removes the promotion plan from a rejection's message, because the user has just seen it.
   * Returns the rejection unchanged if it contains a different plan.
   */
  static UnsafeOperationException withoutPlan(UnsafeOperationException rejection, String plan) {
    var details = rejection.details();
    if (!details.message().startsWith(plan + ". To accept the loss")) {
      return rejection;
    }
    return new UnsafeOperationException(
        new ErrorDetails(
            details.code(),
            details.outcome(),
            "nothing was changed" + details.message().substring(plan.length()),
            details.retryable(),
            details.retryAfter(),
            details.node(),
            details.attempts(),
            details.operationId(),
            details.cause()));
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
          .ifPresent(pending -> fields.add("pending", UncommittedWritesOutput.json(pending)));
      output.document(fields);
    } else {
      output.line(promotion.message() + ".");
      promotion
          .uncommittedWrites()
          .map(UncommittedWritesOutput::lines)
          .ifPresent(lines -> lines.forEach(output::line));
    }
  }
}
