package io.quorate.server.ratis;

import io.quorate.server.api.Deadline;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A flag that is raised while this node must not lead, for example because it is stuck, or while an
 * operator has isolated it. Regardless of its role in Ratis, a fenced node sends no appends or
 * heartbeats, so that the followers elect a new leader. The fence does not use Ratis' locks,
 * because a blocked thread may hold them. Thread-safe.
 */
final class RaftFence {
  private volatile @Nullable String reason;
  private volatile @Nullable Deadline isolatedUntil;

  void raise(String cause) {
    reason = cause;
  }

  void lower() {
    reason = null;
  }

  void isolateUntil(Deadline end) {
    isolatedUntil = end;
  }

  boolean isIsolated() {
    Deadline end = isolatedUntil;
    return end != null && !end.isPast();
  }

  boolean isRaised() {
    return reason != null || isIsolated();
  }

  /**
   * Returns the problem that currently bars this node from acting as the leader, or empty if there
   * is none.
   */
  Optional<String> reason() {
    return Optional.ofNullable(reason);
  }
}
