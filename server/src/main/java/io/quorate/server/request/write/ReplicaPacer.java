package io.quorate.server.request.write;

import io.quorate.retry.SendWindow;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Keeps an appointed primary from outrunning a majority of the members while locks are in use. A
 * renewal needs that majority in every mode, and would wait behind the backlog of a bulk load.
 *
 * <p>Committed writes stay in the proposer's send window until a majority has stored them, as in
 * CockroachDB's replication admission control. They are not kept there if the majority is
 * unreachable or already far behind, because such a mode must work without it. Thread-safe.
 */
public final class ReplicaPacer {
  /** How long after the last grant or renewal locks count as being in use. */
  static final Duration LOCK_USE = Duration.ofMinutes(10);

  /** How far the majority may be behind when pacing starts, and how long it may then stall. */
  static final Duration MAX_LAG = Duration.ofSeconds(3);

  private record Committed(
      long index, long nanos, boolean paced, List<SendWindow.Permit> permits) {}

  private final LongSupplier majorityIndex;
  private final LongSupplier nanoTime;

  /** The entries that are neither stored by a majority nor overdue, oldest first. */
  private final Deque<Committed> unreplicated = new ArrayDeque<>();

  private long term = -1;

  /** The index that a majority must store before writes are paced again. */
  private long overdueIndex;

  private long lockUseEndNanos;
  private long progressNanos;

  /**
   * Creates a pacer.
   *
   * @param majorityIndex returns the highest index that a reachable majority has stored, or -1
   */
  ReplicaPacer(LongSupplier majorityIndex, LongSupplier nanoTime) {
    this.majorityIndex = majorityIndex;
    this.nanoTime = nanoTime;
    this.lockUseEndNanos = nanoTime.getAsLong();
    this.progressNanos = lockUseEndNanos;
  }

  public static ReplicaPacer of(Replicator replicator) {
    return new ReplicaPacer(() -> majorityIndex(replicator), System::nanoTime);
  }

  /** Returns a pacer for a group in which a majority commits every entry. */
  public static ReplicaPacer none() {
    return new ReplicaPacer(() -> Long.MAX_VALUE, () -> 0);
  }

  private static long majorityIndex(Replicator replicator) {
    if (replicator.commitPolicy().commitsByMajority()) {
      return Long.MAX_VALUE;
    }
    long[] stored =
        replicator.otherMemberIds().stream()
            .mapToLong(id -> replicator.isResponsive(id) ? replicator.matchIndex(id) : -1)
            .sorted()
            .toArray();
    return stored.length == 0 ? Long.MAX_VALUE : stored[stored.length / 2];
  }

  /** Records a grant or renewal, and returns whether writes start to be paced because of it. */
  synchronized boolean onLockWrite() {
    boolean starts = !locksAreInUse() && majorityIndex.getAsLong() != Long.MAX_VALUE;
    lockUseEndNanos = nanoTime.getAsLong() + LOCK_USE.toNanos();
    return starts;
  }

  private boolean locksAreInUse() {
    return lockUseEndNanos - nanoTime.getAsLong() > 0;
  }

  /** Takes the permits of a committed entry's writes, and then acts like {@link #poll}. */
  synchronized boolean onCommitted(long entryTerm, long index, List<SendWindow.Permit> permits) {
    if (entryTerm != term) {
      // A rollback may have reused the indexes of the previous term.
      term = entryTerm;
      release(-1);
      overdueIndex = 0;
    }
    boolean paced = locksAreInUse() && majorityIndex.getAsLong() >= overdueIndex;
    if (!paced) {
      permits.forEach(permit -> permit.release(true));
    }
    unreplicated.add(
        new Committed(index, nanoTime.getAsLong(), paced, paced ? permits : List.of()));
    return poll();
  }

  /** Releases the permits that are due, and returns whether the caller should poll again soon. */
  synchronized boolean poll() {
    if (!unreplicated.isEmpty()) {
      release(majorityIndex.getAsLong());
    }
    return locksAreInUse() && !unreplicated.isEmpty();
  }

  private void release(long stored) {
    long now = nanoTime.getAsLong();
    for (Committed next = unreplicated.peek(); next != null; next = unreplicated.peek()) {
      boolean replicated = next.index <= stored;
      if (replicated) {
        progressNanos = now;
      } else {
        long waitedNanos = now - next.nanos;
        if (next.paced) {
          // On a slow link, even the few large writes of one window can take longer.
          waitedNanos = Math.min(waitedNanos, now - progressNanos);
        }
        if (stored >= 0 && waitedNanos < MAX_LAG.toNanos()) {
          return;
        }
        overdueIndex = next.index;
      }
      unreplicated.remove().permits.forEach(permit -> permit.release(replicated));
    }
  }
}
