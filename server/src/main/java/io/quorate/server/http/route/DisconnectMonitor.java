package io.quorate.server.http.route;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Cancels a long wait when its client closes the connection. Jetty does not read from an HTTP/1.1
 * connection between the end of a request and its response, so this class polls the connection
 * without blocking, on Jetty's scheduler thread.
 */
public final class DisconnectMonitor {
  private static final long POLL_MS = 200;
  private static final int READ_BYTES = 1024;

  private final EndPoint client;
  private final Scheduler scheduler;
  private final CompletableFuture<?> wait;
  private final Runnable onDiscard;

  /** Whether the response may have begun, after which only Jetty may read from the connection. */
  @GuardedBy("this")
  private boolean stopped;

  private DisconnectMonitor(Request request, CompletableFuture<?> wait, Runnable onDiscard) {
    this.client = request.getConnectionMetaData().getConnection().getEndPoint();
    this.scheduler = request.getComponents().getScheduler();
    this.wait = wait;
    this.onDiscard = onDiscard;
  }

  /**
   * Monitors the connection of a request whose body has been read completely.
   *
   * @param onDiscard runs if a poll has consumed part of a pipelined request. The connection must
   *     then be closed after the response, which tells the client to repeat that request
   * @return the result of the wait, which the response must await instead of {@code wait}
   */
  public static <T> CompletableFuture<T> start(
      Request request, CompletableFuture<T> wait, Runnable onDiscard) {
    var monitor = new DisconnectMonitor(request, wait, onDiscard);
    monitor.schedule();
    return wait.whenComplete((_, _) -> monitor.stop())
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(wait.isCancelled() ? canceled() : failure));
  }

  /** Returns the error for a client that has closed only its sending side, and is still reading. */
  private static RequestException canceled() {
    return RequestException.of(
        ErrorCode.UNAVAILABLE,
        Outcome.UNKNOWN,
        "the wait was canceled because the client closed its side of the connection");
  }

  private void schedule() {
    var _ = scheduler.schedule(this::poll, POLL_MS, TimeUnit.MILLISECONDS);
  }

  private void poll() {
    if (hasDisconnected()) {
      wait.cancel(true);
    } else if (!wait.isDone()) {
      schedule();
    }
  }

  private synchronized boolean hasDisconnected() {
    if (stopped) {
      return false;
    }
    try {
      int bytes = client.fill(BufferUtil.allocate(READ_BYTES));
      if (bytes > 0) {
        onDiscard.run();
      }
      return bytes < 0;
    } catch (IOException e) {
      return true;
    }
  }

  private synchronized void stop() {
    stopped = true;
  }
}
