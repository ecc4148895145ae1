package io.quorate.server.grpc;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.AuditParameters;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.Rule;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call that has been admitted. It closes when the caller loses access, is audited if it is an
 * administrative action, and holds its ticket until it ends.
 *
 * <p>A revocation closes the call from another thread than the service's, so all output is
 * synchronized. To the service, a revoked call looks like one that the client canceled.
 */
final class AuthorizedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** A health watch keeps its request, which is not charged to the request memory. */
  private static final int MAX_PUBLIC_REQUEST_BYTES = 1 << 10;

  private final Authorizer authorizer;
  private final GrpcErrorMapper errors;
  private final Ticket ticket;
  private final Rule rule;
  private final MethodType type;
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private volatile boolean started;
  private volatile boolean revoked;
  private boolean closed;

  AuthorizedCall(
      ServerCall<Q, R> call, Authorizer authorizer, GrpcErrorMapper errors, Ticket ticket) {
    super(call);
    this.authorizer = authorizer;
    this.errors = errors;
    this.ticket = ticket;
    this.rule = ticket.type().rule();
    this.type = call.getMethodDescriptor().getType();
  }

  Listener<Q> start(ServerCallHandler<Q, R> service, Metadata headers) {
    InboundMemoryLimit.onExceeded(Context.current(), ticket.client(), this::revoke);
    ticket.onRevoked(this::revoke);
    try {
      return new RequestListener(service.startCall(this, headers));
    } catch (RuntimeException e) {
      ticket.close();
      throw e;
    }
  }

  private synchronized void revoke(RequestException reason) {
    if (closed) {
      return;
    }
    closed = true;
    revoked = true;
    ticket.onReplied();
    // Writes that are in flight may still be applied, and a waiter may have joined its queue.
    boolean mayBeApplied = type == MethodType.UNARY ? started : !type.clientSendsOneMessage();
    var error = reason.withOutcome(mayBeApplied ? Outcome.UNKNOWN : Outcome.NOT_APPLIED);
    GroupIdentityInterceptor.reject(delegate(), errors, error);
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
    ticket.onReplied();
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
      // A service that decodes its own requests starts on them at once, and accepts them itself.
      request = message instanceof Message decoded ? decoded : null;
      if (request != null && !type.clientSendsOneMessage()) {
        accept(request);
      }
      if (!revoked) {
        started = request == null;
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      // A generated service starts on a single request only now.
      if (request != null && type.clientSendsOneMessage() && !revoked) {
        accept(request);
      }
      if (!revoked) {
        started = true;
        super.onHalfClose();
      }
    }

    private void accept(Message decoded) {
      try {
        ticket.acceptRequest();
        // Streams only carry the files of a snapshot, whose opening has been audited.
        if (rule.isAdmin() && type == MethodType.UNARY) {
          String action = ticket.type().action();
          authorizer
              .audit()
              .adminAction(ticket.caller(), action, AuditParameters.of(decoded), result);
        }
        RequestDecoder.checkRanges(decoded);
        if (rule == Rule.CLUSTER_ADMIN) {
          authorizer.confirm(ticket.caller(), CommandText.UNKNOWN);
        }
      } catch (RequestException e) {
        ticket.countIfLimited(e);
        result.completeExceptionally(e);
        revoke(e);
      }
    }

    @Override
    public void onCancel() {
      ticket.close();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      ticket.close();
      if (revoked) {
        super.onCancel();
      } else {
        super.onComplete();
      }
    }
  }
}
