package io.quorate.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Observes a client's reads and writes, typically to record metrics. Register it with {@link
 * QuorateClientBuilder#requestListener}.
 *
 * <p>An API call that is split into several requests, such as a scan, is reported once per request.
 * Watches, administrative calls and requests that the client rejects before it sends them are not
 * reported.
 */
@FunctionalInterface
public interface RequestListener {
  /**
   * Reports that a request has succeeded or failed. Runs on the client's I/O thread, so it must not
   * block. An exception is logged, and does not affect the request.
   *
   * @param request the completed request
   */
  void onCompleted(CompletedRequest request);

  /** Describes a completed request. Immutable. */
  interface CompletedRequest {
    /** Returns the type of the request, such as {@code put} or {@code search_documents}. */
    String operation();

    /** Returns the time until the result, including retries. */
    Duration duration();

    /** Returns how many times the request was sent; 0 if no node was reachable. */
    int attempts();

    /**
     * Returns the error code, or an empty optional if a node returned a result. A failed
     * precondition is a result.
     */
    Optional<ErrorCode> error();
  }
}
