package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.document.IndexBehindException;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.RequestTrace;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.store.CorruptStateException;
import io.quorate.store.NotCachedException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * Serves reads from the local state. A read waits until its consistency level is satisfied, reads
 * from a snapshot, rechecks the consistency condition, and reports in the response header how
 * current the result is. Thread-safe.
 */
public final class ReadService implements ReadApi, AutoCloseable {
  /**
   * How long a read waits before it retries if this node has not yet applied the log index that the
   * read requires.
   */
  private static final Duration STATE_RETRY = Duration.ofMillis(5);

  /**
   * How long a read waits before it retries if a search index has not yet caught up with the data.
   * The delay is fairly long so that retries do not slow down indexing.
   */
  private static final Duration INDEX_RETRY = Duration.ofMillis(100);

  /**
   * How long a read waits before it retries after the node's memory limit for requests was reached.
   */
  private static final Duration MEMORY_RETRY = Duration.ofMillis(100);

  /**
   * The minimum time that must remain before a read's deadline for it to keep waiting for memory.
   * With less time left, the read fails with {@code OVERLOADED} rather than with an uninformative
   * timeout.
   */
  private static final Duration MEMORY_RETRY_MARGIN = Duration.ofSeconds(1);

  /** Limits how long a read whose client has gone can hold memory. Other clients retry. */
  private static final Duration MAX_BARRIER_WAIT = Duration.ofMinutes(1);

  private static final Caller OTHER_MEMBERS = new Caller(Caller.Origin.NODE, "other members");

  private final ReadSource source;
  private final ReadBarrier barrier;
  private final StateAccess state;
  private final ResponseHeaderBuilder headers;
  final ScanCursorTable cursors;
  private final ReadErrorMapper failures;

  private final Executor executor;

  private final ReadScheduler scheduler;

  /**
   * Creates the service.
   *
   * @param nodeName the node name to report in response headers
   * @param cursorLimits the limits on snapshots pinned by scans
   * @param onCorruption called when a read finds corrupt data; the node must then stop serving
   *     reads
   * @param executor runs the steps that may wait for the disk or the engine, except long reads
   */
  public ReadService(
      ReadSource source,
      StateAccess state,
      String nodeName,
      CursorLimits cursorLimits,
      Consumer<CorruptStateException> onCorruption,
      Executor executor,
      LongSupplier nanoTime) {
    this.executor = executor;
    this.source = source;
    this.barrier = new ReadBarrier(source, state, nanoTime);
    this.state = state;
    this.headers = new ResponseHeaderBuilder(source, nodeName);
    this.cursors = new ScanCursorTable(state, source.nodeId(), cursorLimits, nanoTime);
    this.scheduler =
        new ReadScheduler(
            Runtime.getRuntime().availableProcessors(), () -> state.applied().index(), nanoTime);
    this.failures = new ReadErrorMapper(state, onCorruption);
  }

  /**
   * Makes this node reject reads until {@link #catchUp} finds that it has reached the leader's
   * commit index. Used on a node that starts with no data, which would otherwise report existing
   * keys as missing.
   */
  public void blockReads() {
    barrier.blockReads();
  }

  /**
   * Returns whether reads are rejected because this node started with no data and has not caught up
   * with the leader yet.
   */
  public boolean areReadsBlocked() {
    return barrier.areReadsBlocked();
  }

  /**
   * Checks whether a node that started with no data has caught up with the leader, and if so,
   * starts serving reads. Must be called periodically by a single thread. Does not block.
   *
   * @param onCaughtUp runs when the node has caught up, before it serves reads
   */
  public void catchUp(Runnable onCaughtUp) {
    barrier.catchUp(onCaughtUp);
  }

  /**
   * Waits until this node has applied a read index that a quorum has confirmed, and from then on
   * counts the staleness of its data from that index. Does not block.
   */
  public CompletableFuture<?> refresh(ConfirmedReadIndex point) {
    return barrier.refresh(point);
  }

  /**
   * Obtains a read index from the leader, for a mirror that follows this node. Does not wait until
   * this node has applied the index.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE} or {@code BOUNDED}
   */
  public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
    return failures.guard(() -> barrier.readIndex(level, deadline));
  }

  /** Reads the access control policy, including token hashes. The read is linearizable. */
  public CompletableFuture<AuthPolicy> authPolicy(RequestContext call) {
    var options = ReadOptions.newBuilder().setConsistency(Consistency.LINEARIZABLE).build();
    return inspect(options, call, false, StateView::authPolicy);
  }

  /**
   * Runs a function on a view that satisfies a consistency level. The function may read from disk,
   * and may run more than once.
   */
  public <T> CompletableFuture<T> inspect(
      ReadOptions options, RequestContext call, Function<StateView, T> function) {
    return AsyncCalls.callOn(executor, () -> inspect(options, call, true, function));
  }

  /** Like {@link #inspect}, but runs a function that reads no record without changing threads. */
  public <T> CompletableFuture<T> peek(
      ReadOptions options, RequestContext call, Function<StateView, T> function) {
    return inspect(options, call, false, function);
  }

  /** Returns a future that completes once the local state satisfies a consistency level. */
  public CompletableFuture<?> confirm(ReadOptions options, RequestContext call) {
    return AsyncCalls.callOn(executor, () -> inspect(options, call, false, StateView::applied));
  }

  private <T> CompletableFuture<T> inspect(
      ReadOptions options, RequestContext call, boolean slow, Function<StateView, T> function) {
    var read =
        new ReadOperation<T, T>() {
          @Override
          public boolean isLongRunning() {
            return slow;
          }

          @Override
          public boolean isSmall() {
            return !slow;
          }

          @Override
          public T read(ReadViewHandle handle) {
            return function.apply(handle.view());
          }

          @Override
          public T finish(T result, ReadViewHandle handle, ResponseHeader header) {
            return result;
          }
        };
    return failures.guard(() -> serve(options, call, read));
  }

  /** Returns the ID of the cluster whose data this node has. */
  public String groupId() {
    return source.groupId();
  }

  /** Translates the failure of a read of the local state, and halts the node if it is corrupt. */
  public RequestException toRequestException(Throwable failure) {
    return failures.toRequestException(failure);
  }

  /** Returns the number of database snapshots that are being kept open for paginated scans. */
  public int pinnedScans() {
    return cursors.size();
  }

  /** Returns the number of large reads that are running or waiting for their turn. */
  public long largeReads() {
    return scheduler.largeReads();
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    return request.hasGet() && !ReadApi.mayTakeLong(request)
        ? readAll(List.of(request), call, executor).getFirst()
        : AsyncCalls.callOn(executor, () -> dispatch(request, call));
  }

  private CompletableFuture<ReadReply> dispatch(ReadRequest request, RequestContext call) {
    return failures.guard(() -> {
      if (request.hasScan()) {
        return readPage(request.getScan(), request.getOptions(), call);
      }
      ReadQuery query = ReadQuery.of(request, call);
      return serve(
          request.getOptions(),
          call,
          new ReadOperation<ReadReply.Builder, ReadReply>() {
            @Override
            public boolean isLongRunning() {
              return query.isLongRunning();
            }

            @Override
            public ReadReply.Builder read(ReadViewHandle handle) {
              var reply = ReadReply.newBuilder();
              query.execute(handle.metered(), state.indexes(handle.generation()), reply);
              return reply;
            }

            @Override
            public ReadReply finish(
                ReadReply.Builder reply, ReadViewHandle handle, ResponseHeader header) {
              return reply.setHeader(header).build();
            }
          });
    });
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext call, Executor replyExecutor) {
    var batch = new ReadBatch(gets, call.memory());
    if (!batch.isEmpty()) {
      NodeThreads.whenDone(
          failures.guard(() -> serve(gets.getFirst().getOptions(), call, batch)),
          (replies, failure) ->
              AsyncCalls.executeOrRun(replyExecutor, () -> batch.complete(replies, failure)));
    }
    return batch.futures();
  }

  /**
   * Serves {@link ReadSource#forwardPage} for another member, which has authorized the request and
   * checks the client's access again before it responds.
   */
  public CompletableFuture<ReadReply> readForwardedPage(
      ScanRequest request, RequestMemoryLimiter limiter) {
    var memory = limiter.open(OTHER_MEMBERS.client());
    var call = new RequestContext(Deadline.after(Deadline.DEFAULT), OTHER_MEMBERS, memory);
    return read(ReadRequest.newBuilder().setScan(request).build(), call)
        .whenComplete((_, _) -> memory.close());
  }

  private CompletableFuture<ReadReply> readPage(
      ScanRequest request, ReadOptions options, RequestContext call) {
    ScanRange range = ScanRange.of(source.groupId(), request);
    if (request.getPage().isEmpty()) {
      return serve(
          options,
          call,
          new FirstPageScan(range, Bytes.EMPTY, request.getSnapshot(), cursors, call.caller()));
    }
    PageToken token = PageToken.decode(request.getPage(), range);
    if (token.isPinned() && !token.node().equals(source.nodeId())) {
      if (!request.getRelease()) {
        return source.forwardPage(token.node(), request, call.deadline());
      }
      // If this fails, the snapshot is released when it has been idle for too long.
      var _ = source.forwardPage(token.node(), request, call.deadline());
    }
    if (request.getRelease()) {
      cursors.release(token);
      return CompletableFuture.completedFuture(
          ReadReply.newBuilder().setScan(ScanPage.getDefaultInstance()).build());
    }
    return token.isPinned()
        ? readPinnedPage(range, token, call)
        : serve(
            options,
            call,
            new FirstPageScan(
                range, token.resume(), request.getSnapshot(), cursors, call.caller()));
  }

  private CompletableFuture<ReadReply> readPinnedPage(
      ScanRange range, PageToken token, RequestContext call) {
    ScanCursorTable.Pin pin = cursors.find(token);
    RequestContext charged = call.caller().equals(OTHER_MEMBERS) ? chargeToOwner(call, pin) : call;
    return pin.runSerially(() ->
        scheduler.submit(
            charged,
            meter -> call.inPhase(Phase.EXECUTE, () -> pinnedPage(range, token, pin, meter))));
  }

  /** Charges a forwarded page, which does not name its client, to the one that started the scan. */
  private static RequestContext chargeToOwner(RequestContext call, ScanCursorTable.Pin pin) {
    call.memory().transferTo(pin.owner().client());
    return call.withCaller(pin.owner());
  }

  private static ReadReply pinnedPage(
      ScanRange range, PageToken token, ScanCursorTable.Pin pin, UnaryOperator<StateView> meter) {
    var slice = pin.read(view -> range.read(meter.apply(view), token.resume()));
    ScanPage.Builder page = slice.page();
    Bytes resume = slice.resume();
    if (resume.isEmpty()) {
      pin.markFinished();
    } else {
      page.setNextPage(pin.token(range, resume).encode());
    }
    return ReadReply.newBuilder().setScan(page).setHeader(pin.header()).build();
  }

  private <B, T> CompletableFuture<T> serve(
      ReadOptions options, RequestContext call, ReadOperation<B, T> operation) {
    return serve(options, call, operation, false);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The nested future is unwrapped.
  private <B, T> CompletableFuture<T> serve(
      ReadOptions options, RequestContext call, ReadOperation<B, T> operation, boolean strict) {
    CompletableFuture<ReadCondition> condition = awaitBarrier(options, call, strict);
    if (operation.isLongRunning()) {
      return condition
          .thenCompose(reached ->
              scheduler.submit(
                  call,
                  meter ->
                      readUnder(
                          reached,
                          options,
                          call,
                          operation,
                          strict,
                          /* cachedOnly= */ false,
                          meter)))
          .thenCompose(Function.identity());
    }
    UnaryOperator<StateView> meter = view -> view.metered(call.memory()::grow);
    return condition.thenCompose(reached -> {
      if (operation.isSmall()) {
        long reserved = call.memory().bytes();
        try {
          return readUnder(
              reached, options, call, operation, strict, /* cachedOnly= */ true, meter);
        } catch (NotCachedException e) {
          call.memory().resize(reserved);
        }
      }
      return AsyncCalls.callOn(
          executor,
          () ->
              readUnder(reached, options, call, operation, strict, /* cachedOnly= */ false, meter));
    });
  }

  private CompletableFuture<ReadCondition> awaitBarrier(
      ReadOptions options, RequestContext call, boolean strict) {
    // A large range may wait long for memory, but its client must learn soon of a missing leader.
    Deadline deadline =
        call.deadline().atMost(call.sink() == null ? MAX_BARRIER_WAIT : Deadline.DEFAULT);
    RequestTrace trace = call.trace();
    if (trace == null) {
      return barrier.await(options, deadline, strict);
    }
    return trace
        .start(Phase.READ_BARRIER)
        .set("quorate.consistency", options.getConsistency())
        .endWhenDone(AsyncCalls.call(() -> barrier.await(options, deadline, strict)));
  }

  private <B, T> CompletableFuture<T> readUnder(
      ReadCondition condition,
      ReadOptions options,
      RequestContext call,
      ReadOperation<B, T> operation,
      boolean strict,
      boolean cachedOnly,
      UnaryOperator<StateView> meter) {
    long generation = state.generation();
    StateView view = cachedOnly ? state.cachedView() : state.currentView();
    try (ReadViewHandle handle = new ReadViewHandle(view, generation, meter)) {
      // The local database may have been reopened at an earlier log index since this read finished
      // waiting. In that case, wait again until the required index has been applied.
      if (handle.view().applied().index() < condition.index() || state.generation() != generation) {
        return delay(call.deadline(), STATE_RETRY)
            .thenCompose(_ -> serve(options, call, operation, strict));
      }
      long reserved = call.memory().bytes();
      B result;
      try {
        call.memory().beginAttempt();
        // A cache miss must not appear in the trace as a failed phase.
        B cached = cachedOnly ? operation.read(handle) : null;
        result =
            call.inPhase(Phase.EXECUTE, () -> cached != null ? cached : operation.read(handle));
      } catch (RequestException refused) {
        // Release the memory reserved so far and start the read over. Reads that wait for more
        // memory while they hold some could deadlock.
        call.memory().abandonAttempt(reserved);
        if (refused.error().getCode() != ErrorCode.OVERLOADED
            || refused instanceof LimitExceededException
            || call.deadline().remaining().compareTo(MEMORY_RETRY_MARGIN) < 0) {
          throw refused;
        }
        return delay(call.deadline(), MEMORY_RETRY)
            .thenCompose(_ -> serve(options, call, operation, strict));
      } catch (IndexBehindException e) {
        call.memory().resize(reserved);
        if (call.deadline().remaining().compareTo(INDEX_RETRY.multipliedBy(2)) < 0) {
          throw RequestException.timeout(Outcome.NOT_APPLIED, String.valueOf(e.getMessage()));
        }
        return delay(call.deadline(), INDEX_RETRY)
            .thenCompose(_ -> serve(options, call, operation, strict));
      }
      var staleness = barrier.staleness(condition, handle.view());
      if (staleness.isEmpty()) {
        call.memory().resize(reserved);
        return serve(options, call, operation, true);
      }
      return CompletableFuture.completedFuture(
          operation.finish(
              result, handle, headers.of(handle.view(), condition, staleness.getAsLong())));
    }
  }

  /**
   * Returns a future that completes after a retry delay, or fails if the deadline has already
   * passed.
   */
  private static CompletableFuture<Void> delay(Deadline deadline, Duration pause) {
    if (deadline.isPast()) {
      return CompletableFuture.failedFuture(new TimeoutException());
    }
    return new CompletableFuture<Void>()
        .completeOnTimeout(null, pause.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    cursors.close();
    scheduler.close();
  }
}
