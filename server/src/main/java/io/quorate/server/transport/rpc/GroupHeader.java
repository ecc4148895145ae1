package io.quorate.server.transport.rpc;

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
 * Tells every caller which group answers, and refuses a call that means another one before anything
 * sees it; see group.proto. Costs something for each call, and nothing for what is sent on it.
 */
public final class GroupHeader implements ServerInterceptor {
  public static final Metadata.Key<GroupIdentity> KEY =
      Metadata.Key.of(
          "quorate-group-bin", ProtoUtils.metadataMarshaller(GroupIdentity.getDefaultInstance()));

  private final StatusMapper errors;
  private volatile @Nullable GroupIdentity own;

  public GroupHeader(StatusMapper errors) {
    this.errors = errors;
  }

  /** Until then nobody is told, or refused. */
  public void own(GroupIdentity identity) {
    own = identity;
  }

  /** The same channel for calls that only nodes of this group may answer. */
  public static Channel on(Channel channel, GroupIdentity group) {
    Metadata headers = new Metadata();
    headers.put(KEY, group);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    GroupIdentity group = own;
    if (group == null) {
      return next.startCall(call, headers);
    }
    Optional<RequestException> refusal = refusal(group, headers);
    if (refusal.isPresent()) {
      return refuse(call, errors, refusal.get());
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata answer) {
            answer.put(KEY, group);
            super.sendHeaders(answer);
          }
        },
        headers);
  }

  private static Optional<RequestException> refusal(GroupIdentity own, Metadata headers) {
    try {
      return Optional.ofNullable(headers.get(KEY))
          .flatMap(caller -> GroupIdentities.refusal(own, caller));
    } catch (IllegalArgumentException damaged) {
      return Optional.of(RequestException.invalid("the header " + KEY.name() + " is damaged"));
    }
  }

  /** Ends the call with the typed error in its trailers. */
  public static <Q> ServerCall.Listener<Q> refuse(
      ServerCall<Q, ?> call, StatusMapper errors, RequestException why) {
    var refusal = errors.toStatus(why);
    Metadata trailers = Status.trailersFromThrowable(refusal);
    call.close(refusal.getStatus(), trailers == null ? new Metadata() : trailers);
    return new ServerCall.Listener<>() {};
  }
}
