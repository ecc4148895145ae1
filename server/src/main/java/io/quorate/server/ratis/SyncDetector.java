package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Recognizes how a member catches up after an interruption, so that the choice is logged once. Raft
 * makes that choice implicitly: the leader sends the missing entries if its log still has them (a
 * partial sync), and asks the member to fetch a snapshot otherwise (a full sync). The leader and
 * the member each watch the member's replies to AppendEntries requests. Thread-safe.
 */
final class SyncDetector {
  /** The time without replies that counts as an interruption. */
  static final Duration INTERRUPTION = Duration.ofSeconds(1);

  /** The committed entries that a member lacked when it reconnected. */
  record PartialSync(long firstIndex, long entries) {}

  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private long lastReplyNanos;

  /** The first index that the member lacks, as far as is known. */
  @GuardedBy("this")
  private long firstMissing = Long.MAX_VALUE;

  /** The commit index at the end of the interruption, or -1 once the member has appended again. */
  @GuardedBy("this")
  private long target = -1;

  /** The last index of the latest partial sync, during which pipelined requests may not match. */
  @GuardedBy("this")
  private long reportedTarget = -1;

  @GuardedBy("this")
  private boolean fullSync;

  SyncDetector(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastReplyNanos = nanoTime.getAsLong() - INTERRUPTION.toNanos();
  }

  /**
   * Records a reply to entries or to a heartbeat.
   *
   * @param nextIndex the next index that the member needs
   * @param commitIndex the leader's commit index
   * @param matched whether the member's log matched the request
   */
  synchronized void onReply(long nextIndex, long commitIndex, boolean matched) {
    long now = nanoTime.getAsLong();
    if ((!matched && nextIndex > reportedTarget)
        || now - lastReplyNanos >= INTERRUPTION.toNanos()) {
      target = commitIndex;
    }
    lastReplyNanos = now;
    firstMissing = Math.min(firstMissing, nextIndex);
  }

  /** Records a heartbeat that names no entry. It prevents an interruption, but does not end one. */
  synchronized void onContact() {
    long now = nanoTime.getAsLong();
    if (now - lastReplyNanos < INTERRUPTION.toNanos()) {
      lastReplyNanos = now;
    }
  }

  /**
   * Records that the member has appended the entries before an index, and returns a description if
   * they are the first of a partial sync. Call {@link #onReply} first.
   */
  synchronized Optional<PartialSync> onAppended(long nextIndex) {
    Optional<PartialSync> sync =
        fullSync || firstMissing > target
            ? Optional.empty()
            : Optional.of(new PartialSync(firstMissing, target - firstMissing + 1));
    if (sync.isPresent()) {
      reportedTarget = target;
    }
    firstMissing = nextIndex;
    target = -1;
    fullSync = false;
    return sync;
  }

  /**
   * Forgets the member's position, because its log grows without replies while it is the leader.
   */
  synchronized void onLeadership() {
    firstMissing = Long.MAX_VALUE;
  }

  /** Records that the member needs a full sync, and returns whether that is news. */
  synchronized boolean onFullSync() {
    boolean isNew = !fullSync;
    fullSync = true;
    return isNew;
  }
}
