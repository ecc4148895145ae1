package io.quorate.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Acquires distributed locks. Obtain an instance from {@link QuorateClient#locks()}.
 *
 * <pre>{@code
 * try (DistributedLock lock = client.locks().acquire("locks/report")) {
 *   lock.onLost(loss -> job.cancel());
 *   job.run(lock.fencingToken());
 * }
 * }</pre>
 *
 * <p>Waiters acquire a lock in the order in which they joined its queue, and keep their place
 * across failovers. A waiter whose lease expires, for example during a long pause, rejoins at the
 * end. Locks are not reentrant and do not belong to a thread: a second call for the same name waits
 * for the first lock to be closed.
 *
 * <p>A lock consists of keys under {@code NAME/}, on which the caller needs the read and write
 * permissions. They are always replicated to at least a majority, whatever the client's write
 * concern is. A name has 1 to 1,024 bytes, and must not contain the path segment {@code .waiters}.
 *
 * <p>If a method throws or returns no lock, it has left the queue. If the cluster was unreachable
 * at that time, its place expires with its lease, and an exception's outcome is {@code UNKNOWN}.
 *
 * <p>Instances are immutable and thread-safe. Methods that contact the cluster throw {@link
 * QuorateException} if they fail or time out.
 */
public interface Locks {
  /**
   * Returns a view whose locks have the given time to live. It determines how long a crashed holder
   * blocks the lock, and how long an outage a holder survives: about two thirds of what the
   * {@linkplain #withGracePeriod grace period} leaves of it. The default is 10 seconds.
   *
   * @param ttl the time to live of each lock's lease, from 1 second to 31 days
   * @throws IllegalArgumentException if it is out of range, or less than twice a grace period that
   *     was set
   */
  Locks withTtl(Duration ttl);

  /**
   * Returns a view whose holders have the given time to stop their work. If the lease cannot be
   * renewed, the lock is {@linkplain DistributedLock#onLost reported lost} this long before the
   * lease can expire. That is final, even if a renewal succeeds afterward. The default is a fifth
   * of the time to live.
   *
   * @param gracePeriod from zero to half of this view's time to live, so set that first
   * @throws IllegalArgumentException if the grace period is out of range
   */
  Locks withGracePeriod(Duration gracePeriod);

  /**
   * Waits until the lock is acquired. Once the cluster has responded, the wait outlasts any outage.
   *
   * @return the lock, which the caller must close
   * @throws CancelledException if the thread is interrupted; its interrupt status stays set
   * @throws QuorateException if the cluster does not respond within the client's timeout at first,
   *     the request is invalid or denied, or the client is closed
   */
  DistributedLock acquire(String name);

  /**
   * Acquires the lock only if it has no holder and no waiters.
   *
   * @return the lock, which the caller must close, or empty if it is in use
   */
  default Optional<DistributedLock> tryAcquire(String name) {
    return tryAcquire(name, Duration.ZERO);
  }

  /**
   * Waits a limited time for the lock. During an outage, the call can exceed that time by a few
   * client timeouts.
   *
   * @param wait how long to wait in the queue
   * @return the lock, which the caller must close, or empty if it was still in use
   * @throws CancelledException if the thread is interrupted; its interrupt status stays set
   * @throws QuorateException as for {@link #acquire}, or if the cluster is unavailable when the
   *     time has passed
   */
  Optional<DistributedLock> tryAcquire(String name, Duration wait);

  /**
   * Reads the current holder of a lock, with a linearizable read.
   *
   * @return the holder, or empty if the lock is free
   */
  Optional<LockHolder> holder(String name);
}
