package io.quorate.server.peer;

import io.quorate.proto.internal.v1.NodeStatusRequest;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Requests the status of other members over the peer connections. */
public record GrpcPeerStatusClient(PeerTransport transport) implements PeerStatusClient {
  @Override
  public CompletableFuture<NodeStatus> fetchStatus(String peer, Duration timeout) {
    PeerFrame request =
        PeerFrame.newBuilder().setStatusRequest(NodeStatusRequest.getDefaultInstance()).build();
    return transport
        .request(peer, request, Deadline.after(timeout))
        .thenApply(PeerFrame::getStatus)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                failure.getCause() instanceof PeerConnectionException e && e.isWrongPeer()
                    ? RequestException.of(
                        ErrorCode.WRONG_CLUSTER,
                        Outcome.NOT_APPLIED,
                        String.valueOf(e.getMessage()))
                    : failure));
  }
}
