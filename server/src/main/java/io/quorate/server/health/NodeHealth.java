package io.quorate.server.health;

import com.google.common.base.Suppliers;
import io.quorate.proto.v1.NodeStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Reports the node's health, status and metrics, even while it serves no clients. The methods must
 * be thread-safe, and may block briefly.
 */
public interface NodeHealth {
  /**
   * Returns the reason why the process needs a restart, or empty if no restart is needed. The
   * result must not depend on other nodes. Otherwise, losing the quorum would make an orchestrator
   * restart the surviving nodes.
   */
  Optional<String> notLiveReason();

  /**
   * Returns why a linearizable read on this node would not succeed soon, or empty if it would. A
   * mirror is ready while it serves reads that are no staler than {@code replication.max_lag}.
   */
  Optional<String> notReadyReason();

  /** Like {@link #notReadyReason}, but for weaker reads, which a lagging node also serves. */
  default Optional<String> notServingReason() {
    return notReadyReason();
  }

  /**
   * Returns the reason why a write sent to this node could not be committed now, such as no
   * confirmed leader or a full disk. Returns empty if the write could be committed.
   */
  Optional<String> notWritableReason();

  /** Returns the error message for the requests that arrive while the node is not serving. */
  String notServingMessage();

  NodeStatus status();

  /**
   * Reuses a status for 100 ms. It lists files, which callers without rights must not cause at
   * will.
   */
  static Supplier<NodeStatus> recent(Supplier<NodeStatus> status) {
    return Suppliers.memoizeWithExpiration(status::get, Duration.ofMillis(100));
  }

  /** Returns the metrics in the Prometheus text format. */
  String metrics();
}
