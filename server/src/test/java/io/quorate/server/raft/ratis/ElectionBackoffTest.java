package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class ElectionBackoffTest {
  private final ElectionBackoff patience = new ElectionBackoff();
  private long term = 5;
  private long commit = 100;
  private long nanos;
  private boolean led = true;

  private int look() {
    return patience.look(term, commit, led, false, nanos);
  }

  private int nextTerm(long committed) {
    commit += committed;
    term++;
    return look();
  }

  @Test
  void timeOutsGrowWhileTermsPassWithoutAWriteAndComeBackInCalm() {
    assertEquals(1, look());
    int[] factors = new int[12];
    for (int i = 0; i < factors.length; i++) {
      factors[i] = nextTerm(i % 2); // a leader's own entry is no write
    }
    assertEquals("1 1 2 2 4 4 8 8 16 16 16 16", words(factors));
    for (int i = 0; i < factors.length; i++) {
      nanos += ElectionBackoff.CALM.toNanos() / 2;
      factors[i] = look();
    }
    assertEquals("16 8 8 4 4 2 2 1 1 1 1 1", words(factors));
  }

  @Test
  void aTermWithoutALeaderIsNoCalm() {
    look();
    while (nextTerm(0) < 4) {
      nanos++;
    }
    led = false;
    nanos += 10 * ElectionBackoff.CALM.toNanos();
    assertEquals(4, look());
    led = true;
    nanos += ElectionBackoff.CALM.toNanos();
    assertEquals(2, look());
  }

  private static String words(int[] factors) {
    return String.join(" ", java.util.Arrays.stream(factors).mapToObj(Integer::toString).toList());
  }

  @Test
  void leadersThatDidSomethingMayChangeOften() {
    look();
    for (int i = 0; i < 20; i++) {
      assertEquals(1, nextTerm(i % 3 == 0 ? 10 : 0));
    }
  }

  @Test
  void aNodeThatComesLateToAHigherTermIsNotAlarmed() {
    look();
    term = 80;
    assertEquals(1, look());
  }

  @Test
  void whoReplaysWaitsForOthers() {
    assertEquals(2, patience.look(term, commit, led, true, nanos));
    assertEquals(1, look());
  }
}
