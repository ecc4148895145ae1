package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.testing.TestSeed;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests whether a client can observe a write that is later lost when the primary fails. The script
 * {@code lab/vanished-writes} runs many more rounds of the same test.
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
   * Async replication is expected to lose writes that clients have observed. This control
   * experiment proves that the check can detect such a loss, so its passing in semi-sync mode is
   * meaningful.
   */
  @Test
  void asyncLosesObservedWrites() throws Exception {
    assertFalse(VisibleWriteLossCheck.round(TestSeed.value(), "async").vanished().isEmpty());
  }
}
