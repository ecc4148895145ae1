package io.quorate.server.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplicationTrackerTest {
  private final ReplicationTracker tracker = new ReplicationTracker(Runnable::run);

  /**
   * A follower that was frozen may respond to an append that this node sent as the leader of an
   * earlier term.
   */
  @Test
  void ignoresAReplyToAnAppenderOfAnEarlierTerm() {
    var earlier = tracker.onFollowerAdded(5, "b");
    tracker.onReply(earlier, 500);
    assertEquals(500, tracker.matchIndex("b"));
    var current = tracker.onFollowerAdded(7, "b");
    tracker.onReply(earlier, 500);
    assertEquals(-1, tracker.matchIndex("b"));
    assertEquals(Optional.empty(), tracker.sinceLastReply("b"));
    tracker.onReply(current, 3);
    assertEquals(3, tracker.matchIndex("b"));
  }

  @Test
  void forgetsAbandonedWaitersWhileNoMemberReplies() {
    var abandoned = new WeakReference<>(tracker.await(1, false, _ -> false));
    Objects.requireNonNull(abandoned.get()).cancel(false);
    var _ = tracker.await(2, false, _ -> false);
    await()
        .until(() -> {
          System.gc();
          return abandoned.get() == null;
        });
  }

  @Test
  void announcesOnlyTheWaitsForAnEntryToBeApplied() {
    List<Boolean> announced = new ArrayList<>();
    tracker.onApplyWaiter(() -> announced.add(tracker.hasApplyWaiters()));
    var _ = tracker.await(1, false, _ -> false);
    var _ = tracker.await(1, true, _ -> false);
    assertEquals(List.of(true), announced);
  }
}
