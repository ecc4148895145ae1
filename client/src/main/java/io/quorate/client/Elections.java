package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Elects one leader among the instances of an application. Obtain an instance from {@link
 * QuorateClient#elections()}. For the leader changes of the cluster itself, see {@link
 * Admin#elections}.
 *
 * <pre>{@code
 * try (Leadership leadership = client.elections().campaign("elections/scheduler", "host-1:8080")) {
 *   leadership.onLost(loss -> scheduler.stop());
 *   scheduler.run();
 * }
 * }</pre>
 *
 * <p>An election is a {@linkplain Locks lock} whose holder publishes a value, and has the same
 * guarantees and limits. Instances are immutable and thread-safe. Methods that contact the cluster
 * throw {@link QuorateException} if they fail or time out.
 */
public interface Elections {
  /**
   * Returns a view whose candidates have the given time to live; see {@link Locks#withTtl}.
   *
   * @param ttl the time to live of each candidate's lease, from 1 second to 31 days
   */
  Elections withTtl(Duration ttl);

  /**
   * Returns a view whose leaders have the given time to stop; see {@link Locks#withGracePeriod}.
   *
   * @param gracePeriod from zero to half of this view's time to live
   */
  Elections withGracePeriod(Duration gracePeriod);

  /**
   * Waits until this candidate is the leader; see {@link Locks#acquire}.
   *
   * @param value what others read while this candidate leads, at most 4,096 bytes in UTF-8
   * @return the leadership, which the caller must close
   * @throws CancelledException if the thread is interrupted; its interrupt status stays set
   * @throws QuorateException as for {@link Locks#acquire}
   */
  Leadership campaign(String name, String value);

  /**
   * Waits a limited time to become the leader; see {@link Locks#tryAcquire(String, Duration)}.
   *
   * @param value what others read while this candidate leads, at most 4,096 bytes in UTF-8
   * @param wait how long to wait; zero succeeds only if there is no leader and no other candidate
   * @return the leadership, which the caller must close, or empty if the time has passed
   * @throws QuorateException as for {@link Locks#tryAcquire(String, Duration)}
   */
  Optional<Leadership> tryCampaign(String name, String value, Duration wait);

  /**
   * Reads the current leader, with a linearizable read.
   *
   * @return the leader, or empty if there is none
   */
  Optional<LockHolder> leader(String name);

  /**
   * Passes the current leader to a listener, and then every change of the leader or its value.
   * Blocks until the current leader is known. The observation continues across failovers and
   * restores, and needs only the read permission.
   *
   * @param listener receives the leader, or empty if there is none, which is also briefly the case
   *     between two leaders. Its calls never overlap and may block; if it throws, the observation
   *     ends
   * @return the observation, which the caller must close
   * @throws QuorateException if the current leader cannot be read within the timeout
   */
  Observation observe(String name, Consumer<Optional<LockHolder>> listener);

  /** Controls a running {@linkplain #observe observation}. Thread-safe. */
  interface Observation extends AutoCloseable {
    /**
     * Returns a future that completes when the observation or its client is closed. It fails if the
     * caller loses the read permission or the listener throws.
     */
    CompletableFuture<Void> completion();

    /** Stops the observation. Does not wait for a call of the listener that is in progress. */
    @Override
    void close();
  }
}
