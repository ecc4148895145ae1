package io.quorate.server.rpc;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.MetadataUtils;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.RequestException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Adds the identity of this node's cluster to the headers of every gRPC response, and rejects calls
 * that are addressed to another cluster (see group.proto). The check runs once per call, not per
 * message.
 */
public final class GroupIdentityInterceptor implements ServerInterceptor {
  public static final Metadata.Key<GroupIdentity> KEY =
      Metadata.Key.of(
          "quorate-group-bin", ProtoUtils.metadataMarshaller(GroupIdentity.getDefaultInstance()));

  private final GrpcErrorMapper errors;
  private volatile @Nullable GroupIdentity ownGroup;

  public GroupIdentityInterceptor(GrpcErrorMapper errors) {
    this.errors = errors;
  }

  /**
   * Sets the identity of this node's cluster. Until the identity is set, responses have no identity
   * header and no call is rejected.
   */
  public void setIdentity(GroupIdentity identity) {
    ownGroup = identity;
  }

  /**
   * Wraps a channel so that every call carries the given cluster identity. Nodes of other clusters
   * reject such calls.
   */
  public static Channel attach(Channel channel, GroupIdentity group) {
    Metadata headers = new Metadata();
    headers.put(KEY, group);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    GroupIdentity group = ownGroup;
    if (group == null) {
      return next.startCall(call, headers);
    }
    Optional<RequestException> rejection = rejection(group, headers);
    if (rejection.isPresent()) {
      return reject(call, errors, rejection.get());
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata responseHeaders) {
            responseHeaders.put(KEY, group);
            super.sendHeaders(responseHeaders);
          }
        },
        headers);
  }

  private static Optional<RequestException> rejection(GroupIdentity ownGroup, Metadata headers) {
    try {
      return Optional.ofNullable(headers.get(KEY))
          .flatMap(caller -> GroupIdentities.rejection(ownGroup, caller));
    } catch (IllegalArgumentException e) {
      return Optional.of(RequestException.invalid("the header " + KEY.name() + " is malformed"));
    }
  }

  /** Closes the call with the structured error in its trailers. */
  public static <Q> ServerCall.Listener<Q> reject(
      ServerCall<Q, ?> call, GrpcErrorMapper errors, RequestException reason) {
    var rejection = errors.toStatus(reason);
    Metadata trailers = Status.trailersFromThrowable(rejection);
    call.close(rejection.getStatus(), trailers == null ? new Metadata() : trailers);
    return new ServerCall.Listener<>() {};
  }
}
