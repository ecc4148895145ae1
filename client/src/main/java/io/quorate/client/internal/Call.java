package io.quorate.client.internal;

import io.quorate.client.OperationId;
import io.quorate.client.QuorateException;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.WritePriority;
import io.quorate.proto.v1.Error;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The state of one request across all of its attempts. Confined to the event loop, except for the
 * final fields.
 */
final class Call {
  private static final int MAX_HISTORY = 16;

  /** The value of {@link #retryAt} when no retry is scheduled. */
  static final long NEVER = Long.MAX_VALUE;

  final Request request;
  final CallScope scope;
  final CompletableFuture<Response> response = new CompletableFuture<>();
  final long started = System.nanoTime();

  /** The span of this call, or null if it is not traced. */
  final @Nullable CallSpan span;

  /** The attempts that are still awaiting a response, oldest first. */
  final List<CallAttempt> pendingAttempts = new ArrayList<>(1);

  private final ArrayDeque<String> history = new ArrayDeque<>(0);

  /**
   * Whether an earlier attempt of this write may have been applied, or may still be. Always false
   * for reads.
   */
  boolean uncertain;

  boolean done;
  int retries;
  int redirects;
  int connectionLosses;
  int hedges;

  /** The time of the next retry, in nanoseconds after {@link #started}. */
  long retryAt = NEVER;

  /**
   * Whether the call may end its backoff early, before {@link #retryAt}, when the client learns of
   * a new leader or reconnects to a node.
   */
  boolean wakeable;

  @Nullable Session session;
  long sequence;

  /** The write's session ID and sequence number. Volatile because other threads read it. */
  private volatile @Nullable OperationId operationId;

  @Nullable Error lastError;

  /** The node that received the last attempt. The next attempt prefers a different node. */
  @Nullable Endpoint lastNode;

  /**
   * The nodes that responded with an error or too slowly. A read with the LOCAL preference tries
   * every other node before it returns to these.
   */
  final Set<Endpoint> failedNodes = new HashSet<>();

  /** The time of this call's next timeout or retry check, in nanoseconds after {@link #started}. */
  long dueAt;

  Call(Request request, CallScope scope) {
    this.request = request;
    this.scope = scope;
    this.span = scope.startSpan(request);
    this.dueAt = deadline();
    if (request instanceof Request.Watch watch) {
      failedNodes.addAll(watch.failedNodes());
      lastNode = watch.lastNode();
    }
  }

  void complete(Response result) {
    if (span != null) {
      span.end(result);
    }
    response.complete(result);
  }

  void fail(QuorateException failure) {
    if (span != null) {
      span.end(failure);
    }
    response.completeExceptionally(failure);
  }

  boolean isWrite() {
    return request instanceof Request.Write;
  }

  boolean isWrite(WritePriority priority) {
    return request instanceof Request.Write write
        && WritePriority.of(write.operation()) == priority;
  }

  boolean isLongRunning() {
    return request instanceof Request.Page
        || (request instanceof Request.Write write
            && OperationInfo.needsEmbedding(write.operation()))
        || (request instanceof Request.Read read && read.isLongRunning());
  }

  long elapsed() {
    return System.nanoTime() - started;
  }

  /**
   * Returns the deadline in nanoseconds after the start of the call, comparable to {@link
   * #elapsed}.
   */
  long deadline() {
    return scope.deadline() - started;
  }

  void addHistory(String attempt) {
    if (history.size() == MAX_HISTORY) {
      history.removeFirst();
    }
    history.addLast(attempt);
  }

  List<String> history() {
    return List.copyOf(history);
  }

  boolean mayHaveBeenSent() {
    return uncertain || (isWrite() && pendingAttempts.stream().anyMatch(CallAttempt::isSent));
  }

  /** Assigns the call its session and sequence number. Must be called at most once. */
  void assignSession(Session assignedSession, long assignedSequence) {
    session = assignedSession;
    sequence = assignedSequence;
    operationId = new OperationId(assignedSession.id(), assignedSequence);
  }

  /** Returns the operation ID, or null if no session has been assigned yet. Thread-safe. */
  @Nullable OperationId operationId() {
    return operationId;
  }
}
