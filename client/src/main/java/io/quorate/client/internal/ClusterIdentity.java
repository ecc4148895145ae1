package io.quorate.client.internal;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that this client belongs to: that of the node which answered first, in the latest
 * epoch that any node has told. Each call says so (group.proto), and other nodes refuse it.
 */
final class ClusterIdentity implements ClientInterceptor {
  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("quorate-group-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private volatile @Nullable GroupIdentity group;

  /**
   * What is wrong with the node that answered with these headers; null = it is of this cluster and
   * epoch, or so old that it does not say. Only on the loop.
   */
  @Nullable Error refusal(Metadata headers) {
    var found = parse(headers.get(HEADER));
    var own = group;
    if (found == null) {
      return null;
    }
    // When it is asked again it says this itself, and more.
    if (own != null && !own.getGroupId().equals(found.getGroupId())) {
      return refusal(ErrorCode.WRONG_CLUSTER, "another cluster than the one that answered first");
    }
    if (own != null && own.getEpoch() > found.getEpoch()) {
      return refusal(ErrorCode.EPOCH_CHANGED, "still in an epoch that is over");
    }
    group = found;
    return null;
  }

  /** A node has told of this epoch. Only on the loop. */
  void goneOn(long epoch) {
    var own = group;
    if (own != null && own.getEpoch() < epoch) {
      group = own.toBuilder().setEpoch(epoch).build();
    }
  }

  /** From 1; 0 = not known. */
  long epoch() {
    var own = group;
    return own == null ? 0 : own.getEpoch();
  }

  private static Error refusal(ErrorCode code, String message) {
    return Error.newBuilder()
        .setCode(code)
        .setOutcome(Outcome.NOT_APPLIED)
        .setMessage(message)
        .build();
  }

  private static @Nullable GroupIdentity parse(byte @Nullable [] header) {
    try {
      return header == null ? null : GroupIdentity.parseFrom(header);
    } catch (InvalidProtocolBufferException damaged) {
      return null;
    }
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        var own = group;
        if (own != null) {
          headers.put(HEADER, own.toByteArray());
        }
        super.start(listener, headers);
      }
    };
  }
}
