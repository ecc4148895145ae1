package io.quorate.server.peer;

import io.grpc.StatusException;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;

/**
 * Converts the failures of snapshot transfer RPCs to and from gRPC statuses. Any failure other than
 * a RequestException is sent as INTERNAL, which the receiver treats as a broken connection.
 */
public final class SnapshotRpcErrorCodec {
  private SnapshotRpcErrorCodec() {}

  public static StatusException toWire(Exception e) {
    RequestException failure =
        e instanceof RequestException rejection
            ? rejection
            : RequestException.of(ErrorCode.INTERNAL, Outcome.UNKNOWN, e.toString());
    var status = GrpcErrorMapper.toStatus(failure.error());
    return status.getStatus().asException(status.getTrailers());
  }

  /**
   * Converts a failed gRPC call to an IOException for the caller to throw.
   *
   * @throws RequestException if the remote node rejected the call with a structured error
   */
  static IOException fromWire(StatusException e) {
    Error rejection = StatusDetails.error(e.getTrailers());
    if (rejection != null && rejection.getCode() != ErrorCode.INTERNAL) {
      throw new RequestException(rejection);
    }
    return new IOException(e.getMessage(), e);
  }
}
