package io.quorate.server.etcd;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.quorate.etcd.proto.ResponseHeader;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.ReplyTail;
import io.quorate.server.rpc.RpcCall;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of etcd's API, which reads, writes and watches with the caller's permissions. Each such
 * operation has its own timeout and memory reservation, and may complete on any thread.
 * Thread-safe.
 */
final class EtcdCall {
  /** Limits how long a range keeps its snapshot, including the wait for its turn. */
  private static final Duration LARGE_READ_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration LARGE_DELETE_TIMEOUT = Duration.ofSeconds(15);

  private final RpcCall transport;
  private final KvApi api;
  private final EtcdMember member;
  private final BooleanSupplier serving;
  private final boolean detached;
  private final CompletableFuture<Void> ended;

  EtcdCall(
      RpcCall transport, KvApi api, EtcdMember member, BooleanSupplier serving, boolean detached) {
    this.transport = transport;
    this.api = api;
    this.member = member;
    this.serving = serving;
    this.ended = detached ? new CompletableFuture<>() : transport.ended();
    this.detached = detached;
  }

  CompletableFuture<ReadReply> read(ReadRequest request) {
    return withContext(context -> read(request, context));
  }

  private CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return api.reads().read(request, context).thenApply(transport::retain);
  }

  /** Reads a range for a unary call, whose response gets the later records as its tail. */
  CompletableFuture<ReadReply> readLarge(ReadRequest request) {
    return withContext(
        LARGE_READ_TIMEOUT, context -> read(request, context.withSink(new RangeTail(this))));
  }

  /** See {@link RpcCall#openTail}. */
  ReplyTail openTail(FieldDescriptor field) {
    return transport.openTail(field);
  }

  void discardTail() {
    transport.discardTail();
  }

  /** Returns an empty reservation in the call's share of the memory. The caller must close it. */
  RequestMemoryLimiter.Reservation openMemory() {
    return transport.ticket().openMemory();
  }

  /**
   * Writes without a session, and at most once. The result completes once this member has applied
   * the write, and fails if the state machine rejects the operation.
   */
  CompletableFuture<OperationResult> write(Operation operation) {
    boolean deletesRange =
        OperationInfo.steps(operation).stream().anyMatch(Operation::hasDeleteRange);
    return withContext(
        deletesRange ? LARGE_DELETE_TIMEOUT : Deadline.DEFAULT,
        context -> onceApplied(submit(operation, null, context), context));
  }

  /** Like {@link #write}, but also repeats the operation if a leader change hides its outcome. */
  CompletableFuture<OperationResult> writeIdempotent(Operation operation) {
    return withContext(context -> onceApplied(submit(operation, () -> {}, context), context));
  }

  /**
   * Like {@link #writeIdempotent}, but runs {@code onRepeat} before each repetition, and does not
   * wait for this member, which may therefore not have reached the result's revision.
   */
  CompletableFuture<OperationResult> commit(Operation operation, Runnable onRepeat) {
    return withContext(
        context -> submit(operation, onRepeat, context).thenApply(WriteReply::getResult));
  }

  private CompletableFuture<WriteReply> submit(
      Operation operation, @Nullable Runnable onRepeat, RequestContext context) {
    transport.beginWrite();
    return new RetriedWrite(api.writes(), operation, onRepeat, context, executor()).start();
  }

  /**
   * Delays a reply until this member shows its write. If later reads waited instead, a member that
   * is cut off right after a reply could serve no serializable read.
   */
  private CompletableFuture<OperationResult> onceApplied(
      CompletableFuture<WriteReply> write, RequestContext context) {
    return write.thenCompose(reply -> {
      CompletableFuture<Void> applied = member.awaitApplied(reply.getToken());
      if (applied.state() == Future.State.SUCCESS) {
        return CompletableFuture.completedFuture(reply.getResult());
      }
      return applied
          .orTimeout(context.deadline().remaining().toNanos(), TimeUnit.NANOSECONDS)
          .handleAsync(
              (_, failure) -> {
                if (failure != null) {
                  throw RequestException.timeout(
                      Outcome.UNKNOWN, "the write is committed, but this node has not applied it");
                }
                return reply.getResult();
              },
              executor());
    });
  }

  /** Establishes a watch, which the service must close even if the call has ended meanwhile. */
  CompletableFuture<WatchStream> watch(WatchRequest request) {
    return withContext(context -> api.watches().watch(request, context));
  }

  private <T> CompletableFuture<T> withContext(
      Function<RequestContext, CompletableFuture<T>> operation) {
    return withContext(Deadline.DEFAULT, operation);
  }

  private <T> CompletableFuture<T> withContext(
      Duration timeout, Function<RequestContext, CompletableFuture<T>> operation) {
    Deadline client = detached ? null : transport.deadline();
    Deadline deadline = client == null ? Deadline.after(timeout) : client.atMost(timeout);
    var memory = openMemory();
    var context = new RequestContext(deadline, caller(), memory).withCancellation(ended::isDone);
    return AsyncCalls.call(() -> operation.apply(context)).whenComplete((_, _) -> memory.close());
  }

  /** Returns a view whose operations outlive the call and its deadline, for cleaning up. */
  EtcdCall detached() {
    return new EtcdCall(transport, api, member, serving, true);
  }

  /** Returns false once the node has stopped, or has closed the group that admitted the call. */
  boolean isServing() {
    return serving.getAsBoolean();
  }

  ResponseHeader header(long revision) {
    return member.header(revision);
  }

  ResponseHeader header(ReadReply reply) {
    return header(reply.getHeader().getRevision());
  }

  ResponseHeader header(OperationResult result) {
    return header(result.getObservedRevision());
  }

  /** Returns a future that completes on {@link #executor} when the call ends for any reason. */
  CompletableFuture<Void> ended() {
    return ended;
  }

  Caller caller() {
    return transport.caller();
  }

  EtcdMember member() {
    return member;
  }

  boolean isEncrypted() {
    return transport.isEncrypted();
  }

  /** Returns the executor that runs the call's tasks one at a time. They must not block. */
  Executor executor() {
    return transport.executor();
  }

  /** Signals that the call's stream may have a response. */
  void wake() {
    transport.wake();
  }
}
