package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FirstLeaderGraceTest {
  private static final Duration PERIOD = Duration.ofNanos(100);

  private final FirstLeaderGrace grace =
      new FirstLeaderGrace(PERIOD, term -> term == 7 ? Optional.of("b") : Optional.empty());

  @Test
  void onlyTheFirstCandidateOfTheLatestTermMayRunAgain() {
    assertFalse(grace.deniesPreVote("b", 0));
    grace.onVoteRequest("a", 1, 0);
    grace.onVoteRequest("b", 1, 1);
    assertFalse(grace.deniesPreVote("a", 2));
    assertTrue(grace.deniesPreVote("b", 2));

    grace.onVoteRequest("b", 2, 3);
    assertTrue(grace.deniesPreVote("a", 4));
    assertFalse(grace.deniesPreVote("b", 4));
  }

  @Test
  void theVoteCountsMoreThanTheOrderOfTheRequests() {
    grace.onVoteRequest("a", 7, 0);
    grace.onVoteRequest("b", 7, 0);
    assertTrue(grace.deniesPreVote("a", 1));
    assertFalse(grace.deniesPreVote("b", 1));
  }

  @Test
  void aCandidateThatDiesDelaysOthersOnlyForThePeriod() {
    grace.onVoteRequest("a", 1, 10);
    assertTrue(grace.deniesPreVote("b", 109));
    assertFalse(grace.deniesPreVote("b", 110));
  }

  @Test
  void laterElectionsAreNotAffected() {
    assertEquals(PERIOD, grace.period());
    grace.end();
    grace.onVoteRequest("a", 2, 0);
    assertFalse(grace.deniesPreVote("b", 1));
    assertEquals(Duration.ZERO, grace.period());
  }
}
