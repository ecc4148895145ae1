package io.quorate.server.transport.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ScanPage;
import io.quorate.server.api.ReadApi.PinnedScan;
import io.quorate.server.api.RequestException;
import io.quorate.server.transport.rpc.Futures;
import io.quorate.server.transport.rpc.StatusMapper;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One Kv.Scan: reads a page only when the transport asks for more, so a slow reader holds one page
 * and one pinned state, and the latter only for as long as it keeps reading.
 */
final class ScanStream {
  private final ServerCallStreamObserver<ScanPage> pages;
  private final SingleRequest<ScanPage> exchange;
  private final StatusMapper errors;
  private final Duration stall;
  private final SerialTask pump = new SerialTask(Futures.SCANS, this::step);
  private volatile @Nullable PinnedScan opened;
  private volatile @Nullable Throwable failure;
  private volatile long progressedAt = System.nanoTime();

  // Only touched by the pump.
  private boolean ended;
  private boolean unpinned;

  ScanStream(SingleRequest<ScanPage> exchange, StatusMapper errors, Duration stall) {
    this.exchange = exchange;
    this.pages = exchange.stream(pump::signal, this::cancel);
    this.errors = errors;
    this.stall = stall;
  }

  private void cancel() {
    failure = RequestException.unavailable("the caller has gone");
    pump.signal();
  }

  void start(Supplier<CompletableFuture<PinnedScan>> open) {
    Futures.whenDone(
        Futures.callOn(Futures.VIRTUAL_THREADS, open),
        (pinned, cause) -> {
          exchange.finish(); // later pages replace the first one within its reservation
          opened = pinned;
          if (cause != null) {
            failure = cause;
          }
          pump.signal();
        });
    watch();
  }

  private void step() {
    Throwable cause = failure;
    if (cause != null) {
      end(() -> pages.onError(errors.toStatus(cause)));
      return;
    }
    PinnedScan source = opened;
    while (!ended && source != null && failure == null && pages.isReady()) {
      try {
        ScanPage page = source.next();
        pages.onNext(page);
        progressedAt = System.nanoTime();
        if (page.getNextPage().isEmpty()) {
          end(pages::onCompleted);
        }
      } catch (RuntimeException e) {
        end(() -> pages.onError(errors.toStatus(e)));
      }
    }
  }

  /** Comes here once more when the scan is opened only after its end. */
  private void end(Runnable reply) {
    PinnedScan pinned = opened;
    if (pinned != null && !unpinned) {
      unpinned = true;
      pinned.close();
      opened = null; // else its last page stays until the watch looks
    }
    if (!ended) {
      ended = true;
      reply.run();
    }
  }

  private void watch() {
    long idle = System.nanoTime() - progressedAt;
    CompletableFuture.delayedExecutor(
            Math.max(1, stall.toNanos() - idle), TimeUnit.NANOSECONDS, Futures.VIRTUAL_THREADS)
        .execute(
            () -> {
              if (System.nanoTime() - progressedAt >= stall.toNanos()) {
                failure =
                    RequestException.of(
                        ErrorCode.PAGE_EXPIRED,
                        Outcome.NOT_APPLIED,
                        "nothing was read for "
                            + stall.toSeconds()
                            + " s; scan again from the last key");
                pump.signal();
              } else {
                watch();
              }
            });
  }
}
