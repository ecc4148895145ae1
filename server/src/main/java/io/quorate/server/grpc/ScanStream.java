package io.quorate.server.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ScanPage;
import io.quorate.server.api.ReadApi.PinnedScan;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves one {@code Kv.Scan} call. A page is read only when the transport is ready for more data,
 * so a slow client holds just one page and one snapshot. The snapshot is released if the client
 * stops reading. Pages are read on the {@link AsyncCalls#SCANS} pool.
 */
final class ScanStream {
  private final ServerCallStreamObserver<ScanPage> pages;
  private final SingleRequestCall<ScanPage> exchange;
  private final GrpcErrorMapper errors;
  private final Duration idleTimeout;
  private final CoalescingSerialTask task = new CoalescingSerialTask(AsyncCalls.SCANS, this::step);
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private volatile @Nullable PinnedScan scan;
  private volatile @Nullable Throwable failure;
  private volatile long lastProgressAt = System.nanoTime();

  // This flag records whether the scan's snapshot has been released. Only step() accesses it.
  private boolean unpinned;

  ScanStream(SingleRequestCall<ScanPage> exchange, GrpcErrorMapper errors, Duration idleTimeout) {
    this.exchange = exchange;
    this.pages = exchange.stream(task::signal, this::cancel);
    this.errors = errors;
    this.idleTimeout = idleTimeout;
  }

  private void cancel() {
    failure = RequestException.unavailable("the client canceled the scan");
    task.signal();
  }

  void start(Supplier<CompletableFuture<PinnedScan>> open) {
    AsyncCalls.whenDone(
        AsyncCalls.callOn(AsyncCalls.VIRTUAL_THREADS, open),
        (pinned, cause) -> {
          // The request needs no further memory, because later pages of the scan reuse the
          // reservation for the first page.
          exchange.finish();
          scan = pinned;
          if (cause != null) {
            failure = cause;
          }
          task.signal();
        });
    scheduleIdleCheck();
  }

  private void step() {
    Throwable cause = failure;
    if (cause != null) {
      close(() -> pages.onError(errors.toStatus(cause)));
      return;
    }
    PinnedScan source = scan;
    while (!closed.isDone() && source != null && failure == null && pages.isReady()) {
      try {
        ScanPage page = source.next();
        pages.onNext(page);
        lastProgressAt = System.nanoTime();
        if (page.getNextPage().isEmpty()) {
          close(pages::onCompleted);
        }
      } catch (RuntimeException e) {
        close(() -> pages.onError(errors.toStatus(e)));
      }
    }
  }

  /**
   * Releases the scan's snapshot and closes the gRPC call, each at most once. If the call is closed
   * while the scan is still being opened, this method is called again to release the snapshot.
   */
  private void close(Runnable reply) {
    PinnedScan pinned = scan;
    if (pinned != null && !unpinned) {
      unpinned = true;
      pinned.close();
      scan = null;
    }
    if (closed.complete(true)) {
      reply.run();
    }
  }

  /**
   * Starts the timer that detects a client that has stopped reading. The timer is canceled when the
   * call closes, so that it does not keep this stream in memory.
   */
  private void scheduleIdleCheck() {
    long remaining = idleTimeout.toNanos() - (System.nanoTime() - lastProgressAt);
    AsyncCalls.whenDone(
        closed.copy().completeOnTimeout(false, Math.max(1, remaining), TimeUnit.NANOSECONDS),
        (_, _) -> {
          if (!closed.isDone()) {
            checkIdle();
          }
        });
  }

  private void checkIdle() {
    if (System.nanoTime() - lastProgressAt < idleTimeout.toNanos()) {
      scheduleIdleCheck();
      return;
    }
    failure =
        RequestException.of(
            ErrorCode.PAGE_EXPIRED,
            Outcome.NOT_APPLIED,
            "the scan expired because the client read nothing for "
                + idleTimeout.toSeconds()
                + " s; start a new scan from the last key");
    task.signal();
  }
}
