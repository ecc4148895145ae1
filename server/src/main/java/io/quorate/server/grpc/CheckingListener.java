package io.quorate.server.grpc;

import io.grpc.ForwardingServerCallListener;
import io.grpc.ServerCall;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.function.Consumer;

/** Passes each message of a call to its service, and fails the call if a check rejects one. */
final class CheckingListener<Q> extends ForwardingServerCallListener<Q> {
  private final ServerCall<Q, ?> call;
  private final GrpcErrorMapper errors;
  private final Consumer<Q> check;
  private ServerCall.Listener<Q> delegate;
  private boolean rejected;

  CheckingListener(
      ServerCall<Q, ?> call,
      ServerCall.Listener<Q> service,
      GrpcErrorMapper errors,
      Consumer<Q> check) {
    this.call = call;
    this.delegate = service;
    this.errors = errors;
    this.check = check;
  }

  @Override
  protected ServerCall.Listener<Q> delegate() {
    return delegate;
  }

  @Override
  public void onMessage(Q message) {
    try {
      check.accept(message);
    } catch (RequestException e) {
      if (!rejected) {
        rejected = true;
        ServerCall.Listener<Q> service = delegate;
        delegate = GroupIdentityInterceptor.reject(call, errors, e);
        service.onCancel();
      }
    }
    delegate.onMessage(message);
  }
}
