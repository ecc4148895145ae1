package io.quorate.client;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.Outcome;
import java.util.Objects;

/**
 * Sends the identity of a {@link FakeCluster} in response headers and rejects clients of other
 * clusters, as real nodes do.
 */
final class FakeGroup implements ServerInterceptor {
  private static final Metadata.Key<byte[]> GROUP =
      Metadata.Key.of("quorate-group-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /**
   * The replication group ID that identifies the cluster. An empty ID simulates nodes older than
   * Quorate 1.0.0, which neither send nor check the ID.
   */
  volatile String id = "first group";

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (id.isEmpty()) {
      return next.startCall(call, headers);
    }
    var own = GroupIdentity.newBuilder().setGroupId(ByteString.copyFromUtf8(id)).build();
    var caller = headers.get(GROUP);
    if (caller != null && !own.equals(parse(caller))) {
      var error =
          Error.newBuilder()
              .setCode(ErrorCode.WRONG_CLUSTER)
              .setOutcome(Outcome.NOT_APPLIED)
              .setMessage("this node belongs to " + id)
              .build();
      var failure = StatusDetails.attach(Status.FAILED_PRECONDITION, error);
      call.close(failure.getStatus(), Objects.requireNonNull(failure.getTrailers()));
      return new ServerCall.Listener<>() {};
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata responseHeaders) {
            responseHeaders.put(GROUP, own.toByteArray());
            super.sendHeaders(responseHeaders);
          }
        },
        headers);
  }

  private static GroupIdentity parse(byte[] header) {
    try {
      return GroupIdentity.parseFrom(header);
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
