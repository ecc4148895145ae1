package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests whether clients can observe writes that are later lost with a primary. {@code
 * lab/vanished-writes} runs many more rounds.
 */
@Tag(Tier.PRIMARY)
class VanishedWritesIT {
  @RepeatedTest(2)
  void semiSyncNeverLosesAnObservedWrite(RepetitionInfo round) throws Exception {
    var outcome =
        VisibleWriteLossCheck.round(TestSeed.value() + round.getCurrentRepetition(), "semi-sync");
    assertEquals(List.of(), outcome.vanished());
  }

  /**
   * Async mode must lose observed writes. This control experiment shows that the same check in
   * semi-sync mode would detect a loss.
   */
  @Test
  void asyncLosesObservedWrites() throws Exception {
    assertFalse(VisibleWriteLossCheck.round(TestSeed.value(), "async").vanished().isEmpty());
  }
}
