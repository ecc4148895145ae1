package io.quorate.server.grpc;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.AuditParameters;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.Authorizer.Registration;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.Rule;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call that has passed its rule. It closes when the caller loses access, is audited if it is an
 * administrative action, and counts toward the caller's concurrency limit until it ends.
 *
 * <p>A revocation closes the call from another thread than the service's, so all output is
 * synchronized. To the service, a revoked call looks like one that the client canceled.
 */
final class AuthorizedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** A health watch keeps its request, which is not charged to the request memory. */
  private static final int MAX_PUBLIC_REQUEST_BYTES = 1 << 10;

  private final Authorizer authorizer;
  private final GrpcErrorMapper errors;
  private final Caller caller;
  private final Rule rule;
  private final Registration slot;
  private final String action;
  private final MethodType type;
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private volatile Registration watch = Registration.NONE;
  private volatile boolean revoked;
  private boolean closed;

  AuthorizedCall(
      ServerCall<Q, R> call,
      Authorizer authorizer,
      GrpcErrorMapper errors,
      Caller caller,
      Rule rule,
      Registration slot) {
    super(call);
    this.authorizer = authorizer;
    this.errors = errors;
    this.caller = caller;
    this.rule = rule;
    this.slot = slot;
    this.action = call.getMethodDescriptor().getFullMethodName();
    this.type = call.getMethodDescriptor().getType();
  }

  Listener<Q> start(ServerCallHandler<Q, R> service, Metadata headers) {
    InboundMemoryLimit.onExceeded(this::revoke);
    // A unary call that is running is not interrupted, so that its caller learns the outcome.
    if (type != MethodType.UNARY) {
      watch = authorizer.watch(caller, rule, action, this::revoke);
    }
    try {
      return new RequestListener(service.startCall(this, headers));
    } catch (RuntimeException e) {
      release();
      throw e;
    }
  }

  private synchronized void revoke(RequestException reason) {
    if (closed) {
      return;
    }
    closed = true;
    revoked = true;
    release();
    // Writes that are in flight on a stream may still be applied.
    Outcome outcome = type.clientSendsOneMessage() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
    var error = new RequestException(reason.error().toBuilder().setOutcome(outcome).build());
    GroupIdentityInterceptor.reject(delegate(), errors, error);
  }

  private void release() {
    slot.close();
    watch.close();
  }

  @Override
  public boolean isReady() {
    return !revoked && super.isReady();
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!revoked) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (!revoked) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (revoked) {
      return;
    }
    closed = true;
    release();
    if (status.isOk()) {
      result.complete(null);
    } else if (rule.isAdmin()) {
      result.completeExceptionally(GrpcErrorMapper.fromStatus(status.asException(trailers)));
    }
    super.close(status, trailers);
  }

  private final class RequestListener extends SimpleForwardingServerCallListener<Q> {
    private @Nullable Message request;

    RequestListener(Listener<Q> service) {
      super(service);
    }

    @Override
    public void onMessage(Q message) {
      if (rule == Rule.PUBLIC
          && ((Message) message).getSerializedSize() > MAX_PUBLIC_REQUEST_BYTES) {
        revoke(RequestException.tooLarge("a health request may have at most 1 KiB"));
      }
      if (!revoked) {
        request = message instanceof Message decoded ? decoded : null;
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      // A service starts on a single request only now, and the client can delay this moment until
      // after a revocation. Requests of the Kv service arrive undecoded and are checked later.
      if (request != null && type.clientSendsOneMessage() && !revoked) {
        try {
          authorizer.authorize(caller, rule, action);
          // Streams only carry the files of a snapshot, whose opening has been audited.
          if (rule.isAdmin() && type == MethodType.UNARY) {
            authorizer.audit().adminAction(caller, action, AuditParameters.of(request), result);
          }
          if (rule == Rule.CLUSTER_ADMIN) {
            authorizer.confirm(caller, CommandText.UNKNOWN);
          }
        } catch (RequestException e) {
          result.completeExceptionally(e);
          revoke(e);
        }
      }
      if (!revoked) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      release();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      release();
      if (revoked) {
        super.onCancel();
      } else {
        super.onComplete();
      }
    }
  }
}
