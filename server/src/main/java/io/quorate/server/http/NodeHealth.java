package io.quorate.server.http;

import io.quorate.proto.v1.NodeStatus;
import java.util.Optional;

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

  /** Returns the reason why this node does not serve reads, or empty if it does. */
  Optional<String> notReadyReason();

  /**
   * Returns the reason why a write sent to this node could not be committed now, such as no
   * confirmed leader or a full disk. Returns empty if the write could be committed.
   */
  Optional<String> notWritableReason();

  /** Returns the error message for the requests that arrive while the node is not serving. */
  String notServingMessage();

  NodeStatus status();

  /** Returns the metrics in the Prometheus text format. */
  String metrics();
}
