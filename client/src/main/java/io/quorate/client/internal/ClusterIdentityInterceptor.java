package io.quorate.client.internal;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * Binds the client to the cluster of the first node that responds. Every gRPC call carries that
 * cluster's ID and the highest known epoch (the tenure of a primary) in a header, so that nodes of
 * other clusters reject the call. See group.proto.
 */
final class ClusterIdentityInterceptor implements ClientInterceptor {
  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("quorate-group-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private volatile @Nullable GroupIdentity group;

  /**
   * Checks a node's response headers. Returns an error if the node belongs to another cluster or an
   * older epoch. Returns null if the node matches, or has sent no identity. Must be called on the
   * event loop.
   */
  @Nullable Error rejection(Metadata headers) {
    var found = parse(headers.get(HEADER));
    var current = group;
    if (found == null) {
      return null;
    }
    // A brief error is enough here. When the client reconnects, it sends its cluster ID, and the
    // node rejects the connection with a more detailed error.
    if (current != null && !current.getGroupId().equals(found.getGroupId())) {
      return rejection(
          ErrorCode.WRONG_CLUSTER,
          "the node belongs to a different cluster than the one this client first connected to");
    }
    if (current != null && current.getEpoch() > found.getEpoch()) {
      return rejection(ErrorCode.EPOCH_CHANGED, "the node is still in an outdated epoch");
    }
    group = found;
    return null;
  }

  /**
   * Records an epoch number that a node has reported, if it is higher than the highest epoch known
   * so far. Must be called on the event loop.
   */
  void advanceEpoch(long epoch) {
    var current = group;
    if (current != null && current.getEpoch() < epoch) {
      group = current.toBuilder().setEpoch(epoch).build();
    }
  }

  /** Returns the highest known epoch, or 0 if none is known yet. Epochs start at 1. */
  long epoch() {
    var current = group;
    return current == null ? 0 : current.getEpoch();
  }

  private static Error rejection(ErrorCode code, String message) {
    return Error.newBuilder()
        .setCode(code)
        .setOutcome(Outcome.NOT_APPLIED)
        .setMessage(message)
        .build();
  }

  private static @Nullable GroupIdentity parse(byte @Nullable [] header) {
    try {
      return header == null ? null : GroupIdentity.parseFrom(header);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    if (method.equals(ClusterGrpc.getPromoteMirrorMethod())) {
      // A promoted mirror belongs to a new cluster, which must still answer a retry of this call.
      return next.newCall(method, options);
    }
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        var current = group;
        if (current != null) {
          headers.put(HEADER, current.toByteArray());
        }
        super.start(listener, headers);
      }
    };
  }
}
