package io.quorate.harness.fault;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** A fault that can be injected on one node and later reverted. */
public interface Fault {
  /** Returns the name of the target node. */
  String node();

  /**
   * Returns the reason why this fault cannot be injected in this environment, or empty if it can.
   * Leaves the cluster unchanged.
   */
  default Optional<String> unsupportedReason() throws Exception {
    return Optional.empty();
  }

  /** Performs any setup that must precede the injection and does not disturb the cluster. */
  default void prepare() throws Exception {}

  /** Injects the fault. The time spent in this method counts as part of the outage. */
  void inject() throws Exception;

  /**
   * Returns the {@link System#nanoTime} at which {@link #inject} first asked the cluster to promote
   * a replica to primary. Returns empty if this fault involves no promotion.
   */
  default OptionalLong promotedNanos() {
    return OptionalLong.empty();
  }

  /** Reverts the effects of {@link #inject}, even if the injection was incomplete. */
  default void undo() throws Exception {}

  /**
   * Returns whether the fault takes the node out of service, so that the remaining nodes must be
   * able to run the cluster.
   */
  default boolean stopsNode() {
    return true;
  }

  /**
   * Returns whether the fault takes effect gradually, so that it is fully in effect only when
   * {@link #inject} returns.
   */
  default boolean isGradual() {
    return false;
  }

  /** Returns whether injecting this fault on the leader causes it to lose leadership. */
  default boolean endsLeadership() {
    return true;
  }

  /**
   * Returns how long the drill waits for writes to resume under this fault. When this time expires,
   * the drill reverts the fault anyway.
   */
  default Duration maxDuration() {
    return Duration.ofSeconds(30);
  }
}
