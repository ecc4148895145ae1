package io.quorate.server.ratis;

import io.quorate.server.api.Deadline;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A flag that is raised while this node's disk does not accept writes, or while an operator has
 * isolated the node. Regardless of its role in Ratis, a fenced node sends no appends or heartbeats,
 * so that the followers elect a new leader, and it starts no election. The fence does not use
 * Ratis' locks, because a thread that is blocked on the disk may hold them. Thread-safe.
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
   * Returns the disk problem that currently bars this node from acting as the leader, or empty if
   * there is none.
   */
  Optional<String> reason() {
    return Optional.ofNullable(reason);
  }
}
