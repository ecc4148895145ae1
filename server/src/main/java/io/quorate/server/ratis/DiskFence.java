package io.quorate.server.ratis;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A flag that is raised while this node's disk does not accept writes. A fenced node must not act
 * as leader, regardless of its role in Ratis: it sends no appends or heartbeats, so that the
 * followers elect a new leader, and it starts no election. The fence does not use Ratis' locks,
 * because a thread that is blocked on the disk may hold them. Thread-safe.
 */
final class DiskFence {
  private volatile @Nullable String reason;

  void raise(String cause) {
    reason = cause;
  }

  void lower() {
    reason = null;
  }

  boolean isRaised() {
    return reason != null;
  }

  /**
   * Returns the disk problem that currently bars this node from acting as the leader, or empty if
   * there is none.
   */
  Optional<String> reason() {
    return Optional.ofNullable(reason);
  }
}
