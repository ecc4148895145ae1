package io.quorate.server.http;

import java.util.Optional;

/**
 * Reports the node's health to the HTTP probes. The methods are called for every probe, must be
 * thread-safe, and may block briefly.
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
}
