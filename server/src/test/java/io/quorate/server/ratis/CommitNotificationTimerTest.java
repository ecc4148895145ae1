package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CommitNotificationTimerTest {
  private static final long MS = 1_000_000;
  private static final long HEARTBEAT_MS = 50;

  private final CommitNotificationTimer notifier = new CommitNotificationTimer();

  @Test
  void notificationIsDueAfterTheDelay() {
    assertFalse(notifier.isDue(7, 0));
    assertFalse(notifier.isDue(7, 2 * MS - 1));
    assertTrue(notifier.isDue(7, 2 * MS));

    notifier.onAppendSent(7, false, 0);
    assertFalse(notifier.isDue(7, 100 * MS));
  }

  @Test
  void anExpeditedCommitIsDueAtOnceButTheNextOneIsNot() {
    notifier.expedite(7);
    assertEquals(0, notifier.waitMs(7, 0, HEARTBEAT_MS));
    assertTrue(notifier.isDue(7, 0));
    notifier.onEmptyAppendSent(7);
    assertFalse(notifier.isDue(8, MS));
  }

  @Test
  void regularAppendCancelsTheNotification() {
    assertFalse(notifier.isDue(7, 0));
    notifier.onAppendSent(7, false, 0);
    assertFalse(notifier.isDue(7, 10 * MS));
  }

  @Test
  void delayStartsWhenAnotherThreadObservesTheCommit() {
    notifier.onCommit(1 * MS);
    notifier.onCommit(2 * MS);
    assertEquals(1, notifier.waitMs(7, 2 * MS, HEARTBEAT_MS));
    assertTrue(notifier.isDue(7, 3 * MS));
    notifier.onEmptyAppendSent(7);
    assertFalse(notifier.isDue(8, 10 * MS));
  }

  @Test
  void delayStartsAtTheOldestUnsentCommit() {
    assertFalse(notifier.isDue(7, 0));
    assertFalse(notifier.isDue(8, MS));
    assertTrue(notifier.isDue(8, 2 * MS));
  }

  @Test
  void delayRestartsAfterEachNotification() {
    assertFalse(notifier.isDue(7, 0));
    notifier.onAppendSent(7, false, 0);
    assertFalse(notifier.isDue(8, 10 * MS));
    assertTrue(notifier.isDue(8, 12 * MS));
  }

  @Test
  void waitsUntilDueButNoLongerThanTheMaximum() {
    assertEquals(2, notifier.waitMs(7, 0, HEARTBEAT_MS));
    assertEquals(1, notifier.waitMs(7, 1 * MS + 1, HEARTBEAT_MS));
    assertEquals(0, notifier.waitMs(7, 5 * MS, HEARTBEAT_MS));
    assertEquals(1, notifier.waitMs(7, 0, 1));

    notifier.onAppendSent(7, false, 0);
    assertEquals(HEARTBEAT_MS, notifier.waitMs(7, 5 * MS, HEARTBEAT_MS));
  }

  @Test
  void returnsANonPositiveMaximumUnchanged() {
    assertEquals(-5, notifier.waitMs(7, 0, -5));
    assertEquals(-5, notifier.waitMs(7, 5 * MS, -5));
    assertEquals(0, notifier.waitMs(7, 5 * MS, 0));
  }

  @Test
  void ignoresAnAppendWithAnOlderCommitIndex() {
    notifier.onAppendSent(7, false, 0);
    notifier.onAppendSent(3, false, 0);
    assertFalse(notifier.isDue(7, 10 * MS));
  }

  @Test
  void usesTheLongDelayAfterALateEntryCarriedTheCommit() {
    sendWithLateEntry(7, 0);
    assertFalse(notifier.isDue(8, 10 * MS));
    assertFalse(notifier.isDue(8, 20 * MS - 1));
    assertTrue(notifier.isDue(8, 20 * MS));
  }

  /**
   * Checks that the delay before notifying a follower of a commit stays at its minimum when the
   * next entry follows quickly. This models a client that sends two writes in quick succession and
   * then reads from a follower.
   */
  @Test
  void keepsTheShortDelayWhenAnEntryArrivesEarly() {
    assertFalse(notifier.isDue(7, 0));
    notifier.onAppendSent(7, true, MS);
    assertEquals(CommitNotificationTimer.MIN_DELAY_MS, notifier.waitMs(8, 2 * MS, HEARTBEAT_MS));
  }

  @Test
  void ignoresAnEntryThatDoesNotCarryTheCommit() {
    assertFalse(notifier.isDue(7, 0));
    notifier.onAppendSent(6, true, 2 * MS);
    assertTrue(notifier.isDue(7, 2 * MS));
  }

  @Test
  void usesShortDelaysAfterAWastedLongDelay() {
    sendWithLateEntry(1, 0);
    assertEquals(CommitNotificationTimer.MAX_DELAY_MS, delayBeforeEmptyAppendMs(2));
    for (var commit = 3; commit < 3 + CommitNotificationTimer.MIN_SHORT_DELAYS; commit++) {
      assertEquals(CommitNotificationTimer.MIN_DELAY_MS, delayBeforeEmptyAppendMs(commit));
    }
    assertEquals(CommitNotificationTimer.MAX_DELAY_MS, delayBeforeEmptyAppendMs(100));
  }

  @Test
  void longDelaysBecomeRareWhileNoEntriesFollow() {
    sendWithLateEntry(1, 0);
    var longDelays = 0;
    for (var commit = 2; commit < 20_000; commit++) {
      longDelays +=
          delayBeforeEmptyAppendMs(commit) == CommitNotificationTimer.MAX_DELAY_MS ? 1 : 0;
    }
    assertTrue(longDelays > 1 && longDelays < 30, longDelays + " long delays");
  }

  private void sendWithLateEntry(long commit, long nowNanos) {
    assertFalse(notifier.isDue(commit, nowNanos));
    notifier.onAppendSent(commit, true, nowNanos + 3 * MS);
  }

  /**
   * Simulates a commit that no new entry follows, and returns how many milliseconds the leader
   * waits before sending the commit index in an empty AppendEntries request.
   */
  private long delayBeforeEmptyAppendMs(long commit) {
    var since = commit * 1000 * MS;
    var wait = notifier.waitMs(commit, since, HEARTBEAT_MS);
    assertFalse(notifier.isDue(commit, since + wait * MS - 1));
    assertTrue(notifier.isDue(commit, since + wait * MS));
    notifier.onEmptyAppendSent(commit);
    return wait;
  }
}
