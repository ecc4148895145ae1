package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.data.TsvEscaper;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.PromotionResult;
import io.quorate.client.UncommittedWrites;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.internal.Results;
import io.quorate.proto.v1.PromotionReply;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Base class for commands that print the plan or the result of a replica promotion, a recovery from
 * quorum loss, or a change of the replication mode.
 */
public abstract class PromotionSubcommand extends ClientCommand {
  private static final Duration PROMOTION_TIMEOUT = Duration.ofSeconds(60);

  /**
   * Returns the time limit of the request that carries out a promotion. Its default is longer than
   * that of other requests, because the target may have to catch up, and every member restarts its
   * part of the Raft group. A request that times out has an unknown outcome.
   */
  protected final Duration promotionTimeout() {
    return root().timeoutOr(PROMOTION_TIMEOUT);
  }

  /**
   * Prints the promotion plan to stderr, runs the promotion and prints the result. If the cluster
   * rejects the promotion, the plan is not repeated in the error message. In JSON mode, the plan is
   * not printed in advance, so the error message keeps it.
   */
  protected final void execute(PromotionResult plan, Supplier<PromotionResult> promotion) {
    output().note("Plan: " + plan.message() + ".");
    try {
      print(promotion.get());
    } catch (UnsafeOperationException e) {
      throw output().json() ? e : withoutPlan(e, plan.message());
    }
  }

  /**
   * Removes the promotion plan from the error message of a rejected promotion, because the CLI has
   * just printed that plan. Returns the exception unchanged if its message contains a different
   * plan.
   */
  static UnsafeOperationException withoutPlan(UnsafeOperationException rejection, String plan) {
    var details = rejection.details();
    if (!details.message().startsWith(plan + ". To accept the loss")) {
      return rejection;
    }
    return new UnsafeOperationException(
        new Results.ErrorDetails(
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

  protected final void print(PromotionResult promotion) {
    if (output().json()) {
      output().response(lastReply(PromotionReply.class));
    } else {
      output().line(promotion.message() + ".");
      promotion.uncommittedWrites().ifPresent(this::print);
    }
  }

  /** Lists the writes that take effect if a recovery continues without a majority. */
  private void print(UncommittedWrites pending) {
    if (pending.operations() == 0) {
      output().line("All writes in the logs of the reachable members are committed.");
      return;
    }
    output()
        .line(
            "%s may not be committed and may never have been acknowledged, but will take effect:"
                .formatted(PluralFormatter.of(pending.operations(), "logged write")));
    pending.targets().forEach(target -> output().line("  " + text(target)));
    if (pending.truncated()) output().line("  and more");
  }

  private static String text(UncommittedWrites.Target target) {
    if (target.collection().isPresent()) {
      return target.collection().get()
          + ": "
          + (target.key().isEmpty() ? "(any document)" : target.key().utf8());
    }
    var key = TsvEscaper.escape(target.key());
    return target
        .end()
        .map(end ->
            "keys from %s up to %s"
                .formatted(
                    key.isEmpty() ? "the first" : key,
                    end.isEmpty() ? "the last" : TsvEscaper.escape(end)))
        .orElse(key);
  }
}
