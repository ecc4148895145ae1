package io.quorate.server.request.lock;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the holder and the queue of one lock, and the calls that wait for it on this node.
 *
 * <p>The copy follows a watch and may lag. That cannot reorder the queue: once it contains a
 * waiter, it also contains all earlier waiters that remain. Thread-safe.
 */
final class LockQueue {
  /** How long a queue without local waiters is kept, because more are likely to arrive. */
  private static final Duration LINGER = Duration.ofSeconds(1);

  /** The estimated heap of a place, apart from its key. */
  private static final int PLACE_BYTES = 200;

  /** Submits the transaction with which a waiter claims the lock. Must not block or throw. */
  interface Claim {
    CompletableFuture<WriteReply> submit(@Nullable ByteString predecessor);
  }

  /** A call that waits for its turn. It is notified once. */
  static final class Waiter {
    /** Completes once the copy is as recent as what the call has already seen. */
    final CompletableFuture<Void> caughtUp = new CompletableFuture<>();

    /** Completes with the submitted claim, or with no claim if the waiter's key was deleted. */
    final CompletableFuture<Optional<CompletableFuture<WriteReply>>> turn =
        new CompletableFuture<>();

    private final KeyValue place;
    private final long seenRevision;
    private final Claim claim;

    /**
     * Creates a waiter.
     *
     * @param place the record of the waiter's key
     * @param seenRevision the latest revision of the lock's keys that the call has seen
     */
    Waiter(KeyValue place, long seenRevision, Claim claim) {
      this.place = place;
      this.seenRevision = seenRevision;
      this.claim = claim;
    }
  }

  private final LockKeys keys;

  @GuardedBy("this")
  private final NavigableSet<KeyValue> places =
      new TreeSet<>(
          Comparator.comparingLong(KeyValue::getCreateRevision)
              .thenComparing(KeyValue::getKey, ByteString.unsignedLexicographicalComparator()));

  @GuardedBy("this")
  private final Set<Waiter> waiters = new HashSet<>();

  @GuardedBy("this")
  private @Nullable KeyValue holder;

  /** The revision of the copy, or -1 until the watch's snapshot is complete. */
  @GuardedBy("this")
  private long revision = -1;

  @GuardedBy("this")
  private Deadline keepUntil = Deadline.after(LINGER);

  @GuardedBy("this")
  private long placeBytes;

  LockQueue(LockKeys keys) {
    this.keys = keys;
  }

  synchronized void add(Waiter waiter) {
    keepUntil = Deadline.after(LINGER);
    if (!notifyIfDue(waiter)) {
      waiters.add(waiter);
    }
  }

  /** Removes a waiter. No claim is submitted for it after this method has returned. */
  synchronized void remove(Waiter waiter) {
    waiters.remove(waiter);
  }

  synchronized void apply(WatchResponse response) {
    for (WatchEvent event : response.getEventsList()) {
      KeyValue record = event.getKv();
      boolean exists = event.getType() == WatchEvent.Type.PUT && record.getLeaseId() != 0;
      if (record.getKey().equals(keys.holder())) {
        holder = exists ? record : null;
      } else if (record.getKey().startsWith(keys.waiters())) {
        if (exists ? places.add(record) : places.remove(record)) {
          placeBytes += (exists ? 1L : -1L) * (PLACE_BYTES + record.getKey().size());
        }
      }
    }
    if (revision >= 0 || response.getSnapshotComplete()) {
      revision = response.getRevision();
      waiters.removeIf(this::notifyIfDue);
    }
  }

  /** Notifies the waiter if its turn has come or its key is gone, and returns whether it did. */
  private synchronized boolean notifyIfDue(Waiter waiter) {
    if (revision < waiter.seenRevision) {
      return false;
    }
    if (!places.contains(waiter.place)) {
      waiter.turn.complete(Optional.empty());
    } else if (holder == null && places.lower(waiter.place) == null) {
      waiter.turn.complete(Optional.of(waiter.claim.submit(null)));
    }
    waiter.caughtUp.complete(null);
    return waiter.turn.isDone();
  }

  /**
   * Submits the claim of the next waiter right behind a release that has just been submitted, so
   * that the handover takes one round of replication instead of two. If the release fails, so does
   * the claim, and the waiter continues to wait.
   */
  synchronized void handOver(long releasedLease) {
    Waiter waiter = successor(releasedLease);
    if (waiter != null) {
      waiters.remove(waiter);
      KeyValue ahead = places.lower(waiter.place);
      waiter.turn.complete(Optional.of(waiter.claim.submit(ahead == null ? null : ahead.getKey())));
      waiter.caughtUp.complete(null);
    }
  }

  /** Returns the call whose turn comes when the lease releases the lock, if it is on this node. */
  synchronized @Nullable Waiter successor(long releasedLease) {
    if (revision < 0 || places.isEmpty()) {
      return null;
    }
    // The copy may not yet show that the releasing lease has moved from the queue to the holder.
    KeyValue first = places.first();
    boolean stillQueued = first.getKey().equals(keys.waiter(releasedLease));
    boolean holds = holder != null && holder.getLeaseId() == releasedLease;
    KeyValue next = stillQueued ? places.higher(first) : holds ? first : null;
    if (next == null) {
      return null;
    }
    for (Waiter waiter : waiters) {
      if (waiter.place.getCreateRevision() == next.getCreateRevision()
          && waiter.place.getKey().equals(next.getKey())) {
        return waiter;
      }
    }
    return null;
  }

  /** Returns whether the lock appears to have a waiter on any node. */
  synchronized boolean hasWaiters() {
    return !places.isEmpty();
  }

  /** Returns whether the lock appears to have a holder or a waiter. */
  synchronized boolean isBusy() {
    return holder != null || !places.isEmpty();
  }

  /** Returns the estimated heap of the copy, which anyone with a lease can make grow. */
  synchronized long heapBytes() {
    return placeBytes;
  }

  synchronized boolean isUnused() {
    return waiters.isEmpty() && keepUntil.isPast();
  }

  synchronized void fail(RequestException cause) {
    for (Waiter waiter : waiters) {
      waiter.turn.completeExceptionally(cause);
      waiter.caughtUp.completeExceptionally(cause);
    }
    waiters.clear();
  }
}
