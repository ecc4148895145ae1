package io.quorate.server.rpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.CoalescingSerialTask;
import io.quorate.server.concurrent.NodeThreads;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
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
  private static final int LARGE_REPLY_BYTES = 16 << 10;

  protected final RpcMethod method;
  protected final CoalescingSerialTask task;
  protected volatile boolean writeBegun;
  protected volatile @Nullable Ticket ticket;

  private final Executor executor;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Caller sender;
  private volatile @Nullable Throwable failure;
  private volatile boolean receiving;

  /** The tail of the next response, until the transport takes it over. */
  private final AtomicReference<@Nullable ReplyTail> tail = new AtomicReference<>();

  // Only the executor accesses these fields.
  private Function<Throwable, RpcException> errors = RpcException.class::cast;
  private @Nullable RpcStream<?, ? extends Message> stream;
  private Function<Message, CompletableFuture<?>> receiver = CompletableFuture::completedFuture;
  private RequestMemoryLimiter.@Nullable Reservation requestMemory;
  private boolean requestsEnded;
  private Consumer<Code> endListener = _ -> {};

  protected RpcCall(RpcMethod method, Caller sender, Executor executor) {
    this.method = method;
    this.sender = sender;
    this.executor = executor;
    this.task =
        new CoalescingSerialTask(work -> AsyncCalls.executeOrRun(executor, work), this::step);
  }

  /** Returns the client's deadline for the whole call, or null if it has none. */
  public abstract @Nullable Deadline deadline();

  /**
   * Returns an entry of the call's metadata, given its name in lowercase, while the call is being
   * opened.
   */
  public abstract @Nullable String metadata(String name);

  public abstract boolean isEncrypted();

  /** Counts the call's connection toward the limit of a host; see {@link Admission#admit}. */
  protected abstract void admitConnection(ClientKey host);

  /** Applies the transport's own protections to an admitted call, and starts to read requests. */
  protected abstract void onAdmitted();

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

  /** Sends a large response, and closes its tail once the client has accepted it or has left. */
  protected abstract void send(Message response, ReplyTail rest);

  /** Encodes an element of a repeated field, so that it can follow the earlier ones. */
  protected abstract List<ByteBuffer> encode(FieldDescriptor field, Message element);

  /** Ends the call, successfully if the error is null. Runs once, even if the client has left. */
  protected abstract void finish(@Nullable RpcException error);

  /** Returns a future that completes when the call has ended, and the transport has released it. */
  protected CompletableFuture<?> released() {
    return ended;
  }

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
      ReplyTail rest = tail.getAndSet(null);
      if (rest == null) {
        send(response);
      } else {
        send(response, rest);
      }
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
    boolean single = !method.bidirectional();
    if (hasRequest()) {
      receiving = true;
      requestsEnded = single;
      var memory = ticket().openMemory();
      requestMemory = memory;
      NodeThreads.whenDone(
          AsyncCalls.call(() -> receive(memory)),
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

  private CompletableFuture<?> receive(RequestMemoryLimiter.Reservation memory) {
    Message request;
    try {
      request = takeRequest(memory);
    } catch (RequestException e) {
      ticket().countIfLimited(e);
      throw e;
    }
    return accept(request);
  }

  /**
   * Applies the caller's rate limit. A stream of requests is slowed down instead of failed, because
   * its client would reconnect and repeat all of them at once.
   */
  private CompletableFuture<?> accept(Message request) {
    if (ended.isDone()) {
      return ended;
    }
    try {
      ticket().acceptRequest();
    } catch (LimitExceededException e) {
      if (method.bidirectional()) {
        return AsyncCalls.callOn(after(e.error().getRetryAfterMs()), () -> accept(request));
      }
      ticket().countIfLimited(e);
      throw e;
    }
    return receiver.apply(request);
  }

  private RpcException toError(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof RpcException exact
        ? exact
        : errors.apply(failure);
  }

  private void end(@Nullable Throwable cause) {
    if (ended.complete(null)) {
      try {
        RpcException error = cause == null ? null : toError(cause);
        endListener.accept(error == null ? Code.OK : error.code());
        finish(error);
      } finally {
        discardTail();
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

  /** Sets the listener for the call's final status. Must run on the {@link #executor}. */
  public final void onEnd(Consumer<Code> listener) {
    endListener = listener;
  }

  /** Admits the call until it ends, or throws. A revocation of its caller's access ends it. */
  public final void admit(Admission admission, Caller unverified) {
    Ticket admitted = admission.admit(method.type(), unverified, this::admitConnection);
    ticket = admitted;
    NodeThreads.whenDone(ended, (_, _) -> admitted.onReplied());
    NodeThreads.whenDone(released(), (_, _) -> admitted.close());
    admitted.onRevoked(this::fail);
    onAdmitted();
  }

  /** Returns the ticket of a call that has been admitted. */
  public final Ticket ticket() {
    return Objects.requireNonNull(ticket);
  }

  /**
   * Returns the context for the request that {@link RpcStream#receive} is handling.
   *
   * @param timeoutMs the request's timeout, which applies unless the call's deadline is earlier
   */
  public final RequestContext context(int timeoutMs) {
    Deadline requested = Deadline.ofRequest(timeoutMs);
    return new RequestContext(
            requested.orEarlier(Objects.requireNonNullElse(deadline(), requested)),
            caller(),
            Objects.requireNonNull(requestMemory))
        .withCancellation(ended::isDone);
  }

  /** Starts the tail of the next response that the service returns. */
  public final ReplyTail openTail(FieldDescriptor field) {
    var opened = new ReplyTail(field, element -> encode(field, element), ticket().openLargeReply());
    tail.set(opened);
    if (ended.isDone()) {
      discardTail();
    }
    return opened;
  }

  /** Closes the result of {@link #openTail}, unless it has been sent. */
  public final void discardTail() {
    ReplyTail unused = tail.getAndSet(null);
    if (unused != null) {
      unused.close();
    }
  }

  /** Keeps a large result counted until the transport has taken over a unary call's reply. */
  public final <R extends Message> R retain(R result) {
    if (!method.type().isLongLived() && result.getSerializedSize() > LARGE_REPLY_BYTES) {
      var memory = ticket().openMemory();
      memory.resize(result.getSerializedSize());
      NodeThreads.whenDone(ended, (_, _) -> memory.close());
    }
    return result;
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

  /** Returns the sender of the call, with its verified identity once the call has been admitted. */
  public final Caller caller() {
    return ticket == null ? sender : ticket.caller();
  }

  /** Returns the executor that runs the call's tasks one at a time. They must not block. */
  public final Executor executor() {
    return executor;
  }

  /** Returns an executor that passes tasks to {@link #executor} after a delay. */
  public final Executor after(int delayMs) {
    return CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, executor);
  }

  /** Makes the transport poll the call's {@link RpcStream} once it can send a response. */
  public final void wake() {
    task.signal();
  }

  public final RpcMethod method() {
    return method;
  }
}
