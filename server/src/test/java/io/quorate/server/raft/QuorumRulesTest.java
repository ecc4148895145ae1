package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests quorum intersection for larger groups than {@link EpochModelTest} can search. */
class QuorumRulesTest {
  static Stream<Configuration> upToSixReplicas() {
    return IntStream.rangeClosed(2, 7)
        .boxed()
        .flatMap(members ->
            IntStream.rangeClosed(1, members)
                .mapToObj(writeQuorum ->
                    new Configuration(0, QuorumRules.bit(members) - 1, writeQuorum, false)));
  }

  @ParameterizedTest
  @MethodSource("upToSixReplicas")
  void aPromotionQuorumIntersectsEveryPromotionAndWriteQuorum(Configuration config) {
    for (long sealed = 0; sealed <= config.members(); sealed++) {
      if (QuorumRules.isPromotionQuorum(config, sealed)) {
        // It is enough to check the set of all remaining members. If that set is not a quorum,
        // neither is any subset of it.
        long others = config.members() & ~sealed;
        assertFalse(
            QuorumRules.isPromotionQuorum(config, others),
            "a promotion quorum is disjoint from " + sealed);
        assertFalse(
            QuorumRules.meetsWriteQuorum(config, others),
            "a write quorum is disjoint from " + sealed);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("upToSixReplicas")
  void aPromotionQuorumCanPutItsEpochIntoEffect(Configuration config) {
    for (long sealed = 1; sealed <= config.members(); sealed++) {
      if (QuorumRules.isPromotionQuorum(config, sealed)) {
        int firstPrimary = Long.numberOfTrailingZeros(sealed);
        var next = new Configuration(firstPrimary, config.members(), config.writeQuorum(), false);
        assertTrue(QuorumRules.isInEffect(next, List.of(config), sealed), "sealed " + sealed);
      }
    }
  }
}
