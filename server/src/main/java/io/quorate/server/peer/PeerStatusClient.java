package io.quorate.server.peer;

import io.quorate.proto.v1.NodeStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Requests a member's own status, given its peer ID. The future fails if the member does not
 * respond within the timeout.
 */
public interface PeerStatusClient {
  CompletableFuture<NodeStatus> fetchStatus(String peerId, Duration timeout);
}
