package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplicationTrackerTest {
  private final ReplicationTracker tracker = new ReplicationTracker(Runnable::run);

  /** A follower that was frozen answers what an earlier leadership of this node sent. */
  @Test
  void aReplyToAnEarlierAppenderSaysNothingOfNow() {
    var earlier = tracker.followerAdded(5, "b");
    tracker.replied(earlier, 500);
    assertEquals(500, tracker.matchIndex("b"));
    var present = tracker.followerAdded(7, "b");
    tracker.replied(earlier, 500);
    assertEquals(-1, tracker.matchIndex("b"));
    assertEquals(Optional.empty(), tracker.sinceLastReply("b"));
    tracker.replied(present, 3);
    assertEquals(3, tracker.matchIndex("b"));
  }
}
