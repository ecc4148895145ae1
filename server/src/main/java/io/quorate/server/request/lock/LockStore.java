package io.quorate.server.request.lock;

import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes the keys of locks on behalf of one caller. Thread-safe; never blocks.
 *
 * @param timeout the time limit for each read and write
 */
record LockStore(KvApi kv, Caller caller, Duration timeout) {
  /** A stronger quorum of the replication mode still applies, because a concern only adds to it. */
  private static final Concern MAJORITY =
      Concern.newBuilder().setKind(Concern.Kind.MAJORITY).build();

  /** How long a write waits for the next one, if no caller gets the lock later as a result. */
  private static final Duration LINGER = Duration.ofMillis(5);

  LockStore(KvApi kv, RequestContext context) {
    this(kv, context.caller(), context.deadline().remaining());
  }

  CompletableFuture<ReadReply> read(ReadRequest.Builder request) {
    request.getOptionsBuilder().setTimeoutMs(timeoutMs());
    return AsyncCalls.call(() -> kv.reads().read(request.build(), context()));
  }

  /** Submits a transaction. The future fails if the state machine rejects it. */
  CompletableFuture<WriteReply> write(Transaction transaction) {
    return write(transaction, false);
  }

  /**
   * Submits a transaction, like {@link #write(Transaction)}.
   *
   * @param linger whether to wait briefly for another write, so that both share a log entry
   */
  CompletableFuture<WriteReply> write(Transaction transaction, boolean linger) {
    RequestContext context = linger ? context().withLinger(LINGER) : context();
    WriteRequest write =
        WriteRequest.newBuilder()
            .setOperation(Operation.newBuilder().setTransaction(transaction))
            .setConcern(MAJORITY)
            .setTimeoutMs(timeoutMs())
            .build();
    return AsyncCalls.call(
            () -> kv.writes().writeAll(List.of(write), context, AsyncCalls.REPLIES).getFirst())
        .thenApply(WriteApi::requireAccepted);
  }

  private RequestContext context() {
    return new RequestContext(Deadline.after(timeout), caller);
  }

  private int timeoutMs() {
    return Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
  }
}
