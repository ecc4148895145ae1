package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What vanishes with a primary; {@code lab/vanished-writes} plays many rounds. */
@Tag(Tier.PRIMARY)
class VanishedWritesIT {
  @RepeatedTest(2)
  void nobodyHadSeenWhatVanishes(RepetitionInfo round) throws Exception {
    var outcome = VanishedWrites.round(Seed.value() + round.getCurrentRepetition(), "semi-sync");
    assertEquals(List.of(), outcome.vanished());
  }

  /** Else the test above would show nothing. */
  @Test
  void whereAWriteWaitsForNobodyMuchOfItWasSeen() throws Exception {
    assertFalse(VanishedWrites.round(Seed.value(), "async").vanished().isEmpty());
  }
}
