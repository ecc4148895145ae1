package io.quorate.server.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.concurrent.CoalescingSerialTask;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Serves one {@code Watch} call. It takes a response only when the transport is ready for more
 * data. All work runs on the call's event loop, so that one change to many watchers of a connection
 * costs one wake-up and one flush.
 */
final class WatchCall {
  /**
   * The size of a response that a stream may send although its connection's budget is exhausted, so
   * that stalled streams do not block the others. A stream that stalls holds at most one.
   */
  static final int SMALL_RESPONSE_BYTES = 8 << 10;

  private final SingleRequestCall<WatchResponse> exchange;
  private final ServerCallStreamObserver<WatchResponse> responses;
  private final GrpcErrorMapper errors;
  private final SendBudget budget;
  private final CoalescingSerialTask task;
  private volatile @Nullable WatchStream stream;
  private volatile @Nullable Throwable failure;
  private volatile boolean cancelled;

  // Only step() accesses these fields.
  private boolean ended;
  private long unsentBytes;

  WatchCall(SingleRequestCall<WatchResponse> exchange, GrpcErrorMapper errors, SendBudget budget) {
    Executor loop = AsyncCalls.eventLoop();
    this.task = new CoalescingSerialTask(step -> AsyncCalls.executeOrRun(loop, step), this::step);
    this.exchange = exchange;
    this.responses = exchange.stream(task::signal, this::cancel);
    this.errors = errors;
    this.budget = budget;
  }

  void start(CompletableFuture<WatchStream> opening) {
    AsyncCalls.whenDone(
        opening,
        (opened, cause) -> {
          exchange.memory().resize(0);
          exchange.finish();
          if (cause == null) {
            opened.onAvailable(task::signal);
          }
          stream = opened;
          failure = cause;
          task.signal();
        });
  }

  private void cancel() {
    cancelled = true;
    task.signal();
  }

  private void step() {
    if (cancelled || responses.isReady()) {
      budget.add(-unsentBytes);
      unsentBytes = 0;
    }
    WatchStream source = stream;
    Throwable cause = failure;
    ended |= cancelled;
    if (!ended && cause != null) {
      end(cause);
    } else if (!ended && source != null) {
      send(source);
    }
    if (ended && source != null) {
      source.close();
    }
    if (ended || !responses.isReady()) {
      budget.withdraw(task);
    }
    budget.wakeNext();
  }

  private void send(WatchStream source) {
    try {
      while (responses.isReady()) {
        WatchResponse response =
            budget.admit(task) ? source.poll() : source.pollRecent(SMALL_RESPONSE_BYTES);
        if (response == null) {
          return;
        }
        responses.onNext(response);
        if (!responses.isReady()) {
          unsentBytes += response.getSerializedSize();
          budget.add(response.getSerializedSize());
        }
      }
    } catch (RuntimeException e) {
      end(e);
    }
  }

  private void end(Throwable cause) {
    ended = true;
    budget.add(-unsentBytes);
    unsentBytes = 0;
    responses.onError(errors.toStatus(cause));
  }
}
