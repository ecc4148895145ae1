package io.quorate.server.replication.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class FullSyncRetentionTest {
  private static final long PLENTY = Long.MAX_VALUE;

  private final AtomicLong nanos = new AtomicLong();
  private final FullSyncRetention retention = new FullSyncRetention(nanos::get);

  @Test
  void retainsNothingWithoutAFullSync() {
    assertEquals(Long.MAX_VALUE, retention.heldIndex(-1));
    assertEquals(0, retention.extraBytes(PLENTY));
  }

  @Test
  void holdsTheEntriesAfterTheOldestSnapshotUntilEveryMemberHasThem() {
    retention.onProgress(100, 1_000);
    retention.onProgress(200, 2_000);
    assertEquals(100, retention.heldIndex(-1));
    assertEquals(150, retention.heldIndex(150));
  }

  @Test
  void theExtraSizeIsLimitedByTheSnapshotAndTheFreeSpace() {
    retention.onProgress(100, 1_000);
    assertEquals(1_000, retention.extraBytes(PLENTY));
    assertEquals(300, retention.extraBytes(600));
    assertEquals(0, retention.extraBytes(-600));
  }

  @Test
  void expiresAfterTheLastProgress() {
    retention.onProgress(100, 1_000);
    nanos.addAndGet(FullSyncRetention.EXPIRY.toNanos() - 1);
    retention.onProgress(100, 1_000);
    nanos.addAndGet(FullSyncRetention.EXPIRY.toNanos() - 1);
    assertEquals(100, retention.heldIndex(-1));
    nanos.incrementAndGet();
    assertEquals(Long.MAX_VALUE, retention.heldIndex(-1));
    assertEquals(0, retention.extraBytes(PLENTY));
  }
}
