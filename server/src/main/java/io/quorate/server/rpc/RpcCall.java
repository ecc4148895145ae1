package io.quorate.server.rpc;

import com.google.protobuf.Message;
import com.google.rpc.Code;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.CoalescingSerialTask;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Moves the messages of one call between a transport and an {@link RpcStream}, with flow control in
 * both directions.
 *
 * <p>The service uses the public methods, which are thread-safe once the call has been started on
 * its executor. There is a subclass for gRPC and one for HTTP. The protected methods run on that
 * executor.
 */
public abstract class RpcCall {
  protected final RpcMethod method;
  protected final CoalescingSerialTask task;
  protected volatile boolean writeBegun;

  private final Executor executor;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Caller caller;
  private volatile @Nullable Throwable failure;
  private volatile boolean receiving;

  // Only the executor accesses these fields.
  private Function<Throwable, RpcException> errors = RpcException.class::cast;
  private @Nullable RpcStream<?, ? extends Message> stream;
  private Function<Message, CompletableFuture<?>> receiver = CompletableFuture::completedFuture;
  private boolean requestsEnded;

  protected RpcCall(RpcMethod method, Caller caller, Executor executor) {
    this.method = method;
    this.caller = caller;
    this.executor = executor;
    this.task =
        new CoalescingSerialTask(work -> AsyncCalls.executeOrRun(executor, work), this::step);
  }

  /** Returns the client's deadline for the whole call, or null if it has none. */
  public abstract @Nullable Deadline deadline();

  /** Returns an entry of the call's metadata, given its name in lowercase. */
  public abstract @Nullable String metadata(String name);

  /** Returns whether the call arrived as JSON on the HTTP port. */
  public abstract boolean isHttp();

  public abstract boolean isEncrypted();

  /** Applies the transport's own limits to the authorized caller, and starts to read requests. */
  protected abstract void onAdmitted(boolean authenticated);

  /**
   * Returns whether {@link #takeRequest} has a request. If not, the transport wakes the call later.
   */
  protected abstract boolean hasRequest();

  /** Returns whether the client's last request has been taken. */
  protected abstract boolean isHalfClosed();

  protected abstract Message takeRequest(RequestMemoryLimiter.Reservation memory);

  /** Returns the argument for {@link RpcStream#poll}, or 0 while the client accepts no data. */
  protected abstract int sendableBytes();

  protected abstract void send(Message response);

  /** Ends the call, successfully if the error is null. Runs once, even if the client has left. */
  protected abstract void finish(@Nullable RpcException error);

  protected void step() {
    if (ended.isDone()) {
      return;
    }
    try {
      if (failure != null) {
        end(failure);
      } else if (stream != null && exchange(stream)) {
        end(null);
      }
    } catch (RuntimeException e) {
      end(e);
    }
  }

  /** Sends the available responses, delivers one request, and returns whether the call is over. */
  private boolean exchange(RpcStream<?, ? extends Message> service) {
    while (!service.isFinished()) {
      int maxBytes = sendableBytes();
      if (maxBytes == 0) {
        return false;
      }
      Message response = service.poll(maxBytes);
      if (response == null) {
        break;
      }
      send(response);
    }
    if (service.isFinished()) {
      return true;
    }
    if (!receiving && !requestsEnded) {
      deliver(service);
    }
    return false;
  }

  private void deliver(RpcStream<?, ?> service) {
    boolean single = method.kind() != RpcMethod.Kind.BIDIRECTIONAL;
    if (hasRequest()) {
      receiving = true;
      requestsEnded = single;
      var memory = RequestMemoryLimiter.ofThisProcess().open(method.shareOf(caller));
      AsyncCalls.whenDone(
          AsyncCalls.call(() -> receiver.apply(takeRequest(memory))),
          (_, cause) -> {
            memory.close();
            if (cause != null) {
              fail(cause);
            } else {
              receiving = false;
              wake();
            }
          });
    } else if (isHalfClosed()) {
      if (single) {
        throw RequestException.invalid("the client closed the call without sending a request");
      }
      requestsEnded = true;
      service.endOfRequests();
      wake();
    }
  }

  private void end(@Nullable Throwable cause) {
    if (ended.complete(null)) {
      try {
        finish(cause == null ? null : errors.apply(cause));
      } finally {
        if (stream != null) {
          stream.close();
        }
      }
    }
  }

  /** Ends the call because the client has left. */
  protected final void cancel() {
    fail(new RpcException(Code.CANCELLED, "the client canceled the call"));
  }

  /** Notes that the call may take effect, so that a lack of memory must not reject its reply. */
  public final void beginWrite() {
    writeBegun = true;
  }

  /** Sets how failures are reported. Until then, the call may fail only with an RpcException. */
  public final void mapErrors(Function<Throwable, RpcException> mapper) {
    errors = mapper;
  }

  /**
   * Replaces the caller, and throws unless the transport's limits and protections allow the call.
   *
   * @param authenticated whether the method requires authentication
   */
  public final void admit(Caller verified, boolean authenticated) {
    caller = verified;
    onAdmitted(authenticated);
  }

  /**
   * Starts to exchange messages on an admitted call.
   *
   * @param requests checks each request, and passes it to {@link RpcStream#receive}
   */
  public final void start(
      RpcStream<?, ? extends Message> service, Function<Message, CompletableFuture<?>> requests) {
    receiver = requests;
    stream = service;
    task.signalInline();
  }

  /** Ends the call with an error, unless it has already ended. */
  public final void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
    }
    wake();
  }

  /** Returns a future that completes on {@link #executor} when the call ends for any reason. */
  public final CompletableFuture<Void> ended() {
    return ended;
  }

  public final Caller caller() {
    return caller;
  }

  /** Returns the executor that runs the call's tasks one at a time. They must not block. */
  public final Executor executor() {
    return executor;
  }

  /** Makes the transport poll the call's {@link RpcStream} once it can send a response. */
  public final void wake() {
    task.signal();
  }

  public final RpcMethod method() {
    return method;
  }
}
