package io.quorate.cli.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Outcome;
import io.quorate.client.UnsafeOperationException;
import org.junit.jupiter.api.Test;

class PromotionSubcommandTest {
  private static final String PLAN =
      "n2 will replace n1 as the primary. Acknowledged writes may be lost";
  private static final String ADVICE = ". To accept the loss, repeat with --accept-loss";

  @Test
  void rejectionDoesNotRepeatThePrintedPlan() {
    var shortened = PromotionSubcommand.withoutPlan(rejection(PLAN + ADVICE), PLAN);

    assertEquals("nothing was changed" + ADVICE, shortened.getMessage());
    assertEquals(ErrorCode.REFUSED, shortened.code());
  }

  @Test
  void rejectionKeepsAPlanThatHasChanged() {
    var rejection = rejection(PLAN + ". Writes will wait for 1 member instead of 2" + ADVICE);

    assertSame(rejection, PromotionSubcommand.withoutPlan(rejection, PLAN));
  }

  private static UnsafeOperationException rejection(String message) {
    return new UnsafeOperationException(
        ErrorDetails.of(ErrorCode.REFUSED, Outcome.NOT_APPLIED, message));
  }
}
