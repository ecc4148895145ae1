package io.quorate.server.peer;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.proto.v1.Error;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;

/**
 * Converts the failures of snapshot transfer RPCs to and from gRPC statuses. A RequestException is
 * sent in the gRPC trailers. The receiver treats any other failure as a broken connection.
 */
public final class SnapshotRpcErrorCodec {
  private SnapshotRpcErrorCodec() {}

  public static StatusException toWire(Exception e) {
    if (e instanceof RequestException rejection) {
      return GrpcErrorMapper.describe(
              Status.FAILED_PRECONDITION, String.valueOf(rejection.getMessage()))
          .asException(GrpcErrorMapper.trailersOf(rejection.error()));
    }
    return GrpcErrorMapper.describe(Status.INTERNAL, e.toString()).withCause(e).asException();
  }

  /**
   * Converts a failed gRPC call to an IOException for the caller to throw.
   *
   * @throws RequestException if the remote node rejected the call with a structured error
   */
  static IOException fromWire(StatusException e) {
    Metadata trailers = e.getTrailers();
    Error rejection = trailers == null ? null : trailers.get(GrpcErrorMapper.TRAILER);
    if (rejection != null) {
      throw new RequestException(rejection);
    }
    return new IOException(e.getMessage(), e);
  }
}
