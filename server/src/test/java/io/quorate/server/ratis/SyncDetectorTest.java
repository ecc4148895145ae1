package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.ratis.SyncDetector.PartialSync;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SyncDetectorTest {
  private final AtomicLong nanos = new AtomicLong();
  private final SyncDetector detector = new SyncDetector(nanos::get);

  @BeforeEach
  void replicateTenEntries() {
    assertEquals(Optional.empty(), appended(11, 10));
  }

  private Optional<PartialSync> appended(long nextIndex, long commitIndex) {
    detector.onReply(nextIndex, commitIndex, true);
    return detector.onAppended(nextIndex);
  }

  @Test
  void ordinaryLagIsNotASync() {
    assertEquals(Optional.empty(), appended(12, 500));
  }

  @Test
  void catchingUpAfterAnInterruptionIsReportedOnce() {
    nanos.addAndGet(SyncDetector.INTERRUPTION.toNanos());
    assertEquals(Optional.of(new PartialSync(11, 90)), appended(50, 100));
    detector.onReply(50, 100, false);
    assertEquals(Optional.empty(), appended(101, 100));
  }

  @Test
  void slowEntriesAreNotASyncUnlessHeartbeatsStop() {
    for (int i = 0; i < 4; i++) {
      nanos.addAndGet(SyncDetector.INTERRUPTION.toNanos() / 2);
      detector.onContact();
    }
    assertEquals(Optional.empty(), appended(21, 100));
    nanos.addAndGet(SyncDetector.INTERRUPTION.toNanos());
    detector.onContact();
    assertEquals(Optional.of(new PartialSync(21, 80)), appended(50, 100));
  }

  @Test
  void aMemberThatMissedNothingNeedsNoSync() {
    nanos.addAndGet(SyncDetector.INTERRUPTION.toNanos());
    detector.onReply(11, 10, true);
    assertEquals(Optional.empty(), appended(12, 11));
  }

  @Test
  void aFormerLeaderDoesNotLackTheEntriesOfItsOwnTerm() {
    detector.onLeadership();
    nanos.addAndGet(SyncDetector.INTERRUPTION.toNanos());
    detector.onReply(501, 500, true);
    assertEquals(Optional.empty(), detector.onAppended(502));
  }

  @Test
  void aMemberWithAShorterLogStartsAtItsEnd() {
    detector.onReply(5, 20, false);
    assertEquals(Optional.of(new PartialSync(5, 16)), appended(21, 20));
  }

  @Test
  void theEntriesAfterASnapshotBelongToTheFullSync() {
    assertTrue(detector.onFullSync());
    assertFalse(detector.onFullSync());
    nanos.addAndGet(SyncDetector.INTERRUPTION.toNanos());
    assertEquals(Optional.empty(), appended(101, 100));
    assertTrue(detector.onFullSync());
  }
}
