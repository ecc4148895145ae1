package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CommitNotifierTest {
  private static final long MS = 1_000_000;
  private static final long HEARTBEAT_MS = 50;

  private final CommitNotifier news = new CommitNotifier();

  @Test
  void aCommitIsTellableOnceAnAppendHasHadTheTimeToBringIt() {
    assertFalse(news.isDue(7, 0));
    assertFalse(news.isDue(7, 2 * MS - 1));
    assertTrue(news.isDue(7, 2 * MS));

    news.sent(7, false, 0);
    assertFalse(news.isDue(7, 100 * MS));
  }

  @Test
  void anAppendThatBringsItSparesTheNews() {
    assertFalse(news.isDue(7, 0));
    news.sent(7, false, 0);
    assertFalse(news.isDue(7, 10 * MS));
  }

  @Test
  void itIsWaitedForSinceAnotherThreadNoticedIt() {
    news.notice(1 * MS);
    news.notice(2 * MS);
    assertEquals(1, news.waitMs(7, 2 * MS, HEARTBEAT_MS));
    assertTrue(news.isDue(7, 3 * MS));
    news.sentAlone(7);
    assertFalse(news.isDue(8, 10 * MS));
  }

  @Test
  void theOldestUntoldCommitCounts() {
    assertFalse(news.isDue(7, 0));
    assertFalse(news.isDue(8, MS));
    assertTrue(news.isDue(8, 2 * MS));
  }

  @Test
  void patienceBeginsAnewAfterEachNews() {
    assertFalse(news.isDue(7, 0));
    news.sent(7, false, 0);
    assertFalse(news.isDue(8, 10 * MS));
    assertTrue(news.isDue(8, 12 * MS));
  }

  @Test
  void theAppenderWaitsUntilItIsDueAndNoLongerThanItWould() {
    assertEquals(2, news.waitMs(7, 0, HEARTBEAT_MS));
    assertEquals(1, news.waitMs(7, 1 * MS + 1, HEARTBEAT_MS));
    assertEquals(0, news.waitMs(7, 5 * MS, HEARTBEAT_MS));
    assertEquals(1, news.waitMs(7, 0, 1));

    news.sent(7, false, 0);
    assertEquals(HEARTBEAT_MS, news.waitMs(7, 5 * MS, HEARTBEAT_MS));
  }

  @Test
  void whatIsOverdueStaysOverdue() {
    assertEquals(-5, news.waitMs(7, 0, -5));
    assertEquals(-5, news.waitMs(7, 5 * MS, -5));
    assertEquals(0, news.waitMs(7, 5 * MS, 0));
  }

  @Test
  void anAppendWithAnOlderIndexIsNoNews() {
    news.sent(7, false, 0);
    news.sent(3, false, 0);
    assertFalse(news.isDue(7, 10 * MS));
  }

  @Test
  void onceAnEntryHasBroughtItTheNextMayTakeLonger() {
    entryBrings(7, 0);
    assertFalse(news.isDue(8, 10 * MS));
    assertFalse(news.isDue(8, 20 * MS - 1));
    assertTrue(news.isDue(8, 20 * MS));
  }

  /** Two writes close together, a read on a follower, and again. */
  @Test
  void anEntryThatComesSoonIsNoReasonToWaitLonger() {
    assertFalse(news.isDue(7, 0));
    news.sent(7, true, MS);
    assertEquals(CommitNotifier.LEAST_MS, news.waitMs(8, 2 * MS, HEARTBEAT_MS));
  }

  @Test
  void anEntryThatKnewNothingOfItDoesNotCount() {
    assertFalse(news.isDue(7, 0));
    news.sent(6, true, 2 * MS);
    assertTrue(news.isDue(7, 2 * MS));
  }

  @Test
  void afterALongWaitInVainTheNextOnesAreShort() {
    entryBrings(1, 0);
    assertEquals(CommitNotifier.MOST_MS, aloneAfterMs(2));
    for (var commit = 3; commit < 3 + CommitNotifier.FEWEST_BETWEEN; commit++) {
      assertEquals(CommitNotifier.LEAST_MS, aloneAfterMs(commit));
    }
    assertEquals(CommitNotifier.MOST_MS, aloneAfterMs(100));
  }

  @Test
  void longWaitsBecomeRareWhileNothingFollows() {
    entryBrings(1, 0);
    var longOnes = 0;
    for (var commit = 2; commit < 20_000; commit++) {
      longOnes += aloneAfterMs(commit) == CommitNotifier.MOST_MS ? 1 : 0;
    }
    assertTrue(longOnes > 1 && longOnes < 30, longOnes + " long ones");
  }

  private void entryBrings(long commit, long nowNanos) {
    assertFalse(news.isDue(commit, nowNanos));
    news.sent(commit, true, nowNanos + 3 * MS);
  }

  /** How long nothing came before it was sent alone. */
  private long aloneAfterMs(long commit) {
    var since = commit * 1000 * MS;
    var wait = news.waitMs(commit, since, HEARTBEAT_MS);
    assertFalse(news.isDue(commit, since + wait * MS - 1));
    assertTrue(news.isDue(commit, since + wait * MS));
    news.sentAlone(commit);
    return wait;
  }
}
