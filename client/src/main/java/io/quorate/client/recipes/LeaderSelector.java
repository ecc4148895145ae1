package io.quorate.client.recipes;

import io.quorate.client.Elections;
import io.quorate.client.Leadership;
import io.quorate.client.QuorateClient;
import io.quorate.client.WatchBuilder;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task whenever this instance leads an {@linkplain Elections election}. Thread-safe.
 *
 * <p>The task is interrupted if the leadership is lost or the selector is closed. Only after the
 * task has ended does the selector resign, and join the end of the queue again after the delay that
 * {@link Recipe} describes. Two runs of one selector therefore never overlap. After a loss, a task
 * that needs longer than the {@linkplain Elections#withGracePeriod grace period} to stop can
 * overlap with another instance's task, so protect its writes with {@link Leadership#guard} or
 * {@link Leadership#fencingToken}.
 */
public final class LeaderSelector extends Recipe {
  /** Does the work of a leader. */
  @FunctionalInterface
  public interface Task {
    /**
     * Leads until the thread is interrupted, or returns earlier to give up the leadership.
     *
     * @param leadership the leadership of this run, which the selector closes afterward
     * @throws Exception if the task fails; the selector logs the exception and campaigns again
     */
    void lead(Leadership leadership) throws Exception;
  }

  private final Elections elections;
  private final WatchBuilder watches;
  private final String name;
  private final String value;
  private final Task task;

  /** The leadership of the running task. Cleared only with the lock held. */
  private volatile @Nullable Leadership active;

  private LeaderSelector(
      QuorateClient client, String name, String value, Elections elections, Task task) {
    super(client, "leader selector for " + name);
    this.elections = elections;
    this.name = Objects.requireNonNull(name, "name");
    this.watches = client.kv().watchPrefix(name + "/");
    this.value = Objects.requireNonNull(value, "value");
    this.task = Objects.requireNonNull(task, "task");
  }

  /**
   * Starts campaigning in the background, with a grace period of a fifth of the time to live.
   *
   * @param name the name of the election, at most 1,024 bytes in UTF-8
   * @param value what others read while this instance leads, at most 4,096 bytes in UTF-8
   * @param ttl how long a crashed leader delays its successor, from 1 second to 31 days
   * @return the selector, which the caller must close
   * @throws IllegalArgumentException if the time to live is out of range
   * @throws IllegalStateException if the client is closed
   */
  public static LeaderSelector start(
      QuorateClient client, String name, String value, Duration ttl, Task task) {
    var elections = client.elections().withTtl(Objects.requireNonNull(ttl, "ttl"));
    return launch(new LeaderSelector(client, name, value, elections, task));
  }

  /**
   * Starts campaigning like {@link #start(QuorateClient, String, String, Duration, Task)}.
   *
   * @param gracePeriod how long before the lease can expire the task is interrupted
   * @throws IllegalArgumentException if the grace period is negative or exceeds half of {@code ttl}
   */
  public static LeaderSelector start(
      QuorateClient client,
      String name,
      String value,
      Duration ttl,
      Duration gracePeriod,
      Task task) {
    var elections = client.elections().withTtl(ttl).withGracePeriod(gracePeriod);
    return launch(new LeaderSelector(client, name, value, elections, task));
  }

  /** {@return whether the task is running and, as far as this client knows, still leads} */
  public boolean isLeader() {
    var leadership = active;
    return leadership != null && leadership.isHeld();
  }

  @Override
  void attempt() {
    if (!accepted) {
      // A campaign does not return while another candidate leads.
      watches.open().close();
      accepted = true;
    }
    try (var leadership = elections.campaign(name, value)) {
      lead(leadership);
    }
  }

  private void lead(Leadership leadership) {
    var taskThread = Thread.currentThread();
    active = leadership;
    try {
      leadership.onLost(loss -> {
        synchronized (lock) {
          if (leadership.equals(active)) { // A late callback must not interrupt the next run.
            taskThread.interrupt();
          }
        }
      });
      if (isRunning() && leadership.isHeld()) {
        task.lead(leadership);
      }
    } catch (Exception e) {
      if (isRunning() && leadership.isHeld()) {
        log.warn("the task of the {} has failed; campaigning again", description, e);
      }
    } finally {
      synchronized (lock) {
        active = null;
      }
    }
  }
}
