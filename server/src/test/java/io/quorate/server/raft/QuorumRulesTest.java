package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Quorums of groups larger than those of {@link EpochModelTest}. */
class QuorumRulesTest {
  static Stream<Configuration> upToSixReplicas() {
    return IntStream.rangeClosed(2, 7)
        .boxed()
        .flatMap(
            members ->
                IntStream.rangeClosed(1, members)
                    .mapToObj(
                        rule -> new Configuration(0, QuorumRules.bit(members) - 1, rule, false)));
  }

  @ParameterizedTest
  @MethodSource("upToSixReplicas")
  void aTakeoverMeetsEveryOtherOneAndEveryHeldWrite(Configuration now) {
    for (long sealed = 0; sealed <= now.members(); sealed++) {
      if (QuorumRules.mayTakeOver(now, sealed)) {
        // It is enough to look at all others together: fewer can do no more.
        long others = now.members() & ~sealed;
        assertFalse(QuorumRules.mayTakeOver(now, others), "twin of " + sealed);
        assertFalse(QuorumRules.held(now, others), "held by none of " + sealed);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("upToSixReplicas")
  void whoMayFoundAnEpochCanOpenIt(Configuration now) {
    for (long sealed = 1; sealed <= now.members(); sealed++) {
      if (QuorumRules.mayTakeOver(now, sealed)) {
        int founder = Long.numberOfTrailingZeros(sealed);
        var next = new Configuration(founder, now.members(), now.rule(), false);
        assertTrue(QuorumRules.inForce(next, List.of(now), sealed), "sealed " + sealed);
      }
    }
  }
}
