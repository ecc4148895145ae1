package io.quorate.client;

import java.util.function.Consumer;

/**
 * A lock that this client has acquired. It keeps its lease alive and watches its key until it is
 * closed or lost. A lost lock is never regained, and must still be closed. Thread-safe.
 *
 * <p>A process can be paused at any moment, so no check in the holder can prove that it still holds
 * the lock. Protect data in Quorate with {@link #guard}, and other resources with {@link
 * #fencingToken}.
 */
public interface DistributedLock extends AutoCloseable {
  /** {@return the name of the lock} */
  String name();

  /**
   * Returns the fencing token, which is the revision at which the lock was acquired. Every later
   * holder gets a higher token, even after a restore or a forced promotion. Send it with each
   * request to the protected resource, which must reject tokens below the highest it has seen.
   *
   * @return the token, a positive 64-bit number
   */
  long fencingToken();

  /**
   * Returns the ID of the lock's lease. Keys that are attached to it are deleted when the lock is
   * closed or expires.
   */
  long leaseId();

  /**
   * Returns a condition that is true only while this acquisition holds the lock. Use it in {@link
   * Transaction#when} so that a former holder cannot write.
   */
  Compare guard();

  /**
   * Returns whether the lock is still held, as far as this client knows. This method does not
   * contact the cluster.
   *
   * @return false if the lock has been closed or lost, or if its lease was not renewed in time
   */
  boolean isHeld();

  /**
   * Registers a callback for the loss of the lock. If the cluster is unreachable, the loss is
   * reported one {@linkplain Locks#withGracePeriod grace period} before the lease can expire.
   *
   * <p>The callback runs once, on a thread of the client, and may block or close the lock. It also
   * runs if the lock has already been lost, but not if the lock is closed before it is lost.
   *
   * @param callback receives the cause of the loss
   */
  void onLost(Consumer<LockLoss> callback);

  /**
   * Releases the lock and revokes its lease. Blocks until the lock is released, even if the thread
   * is interrupted. This method never releases the lock of a later holder, and calling it again has
   * no effect.
   *
   * <p>The lock is kept until the writes that this client has already started have completed or
   * failed.
   *
   * @throws QuorateException if the lock was still held and the release failed or timed out; the
   *     lease is no longer renewed, so the lock is released when it expires
   */
  @Override
  void close();
}
