package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.ErrorCode;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.CloseSession;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Manages the server-side session that deduplicates the client's retried writes. Opens a session
 * for the first write, and replaces the session when it has expired or has been idle for half of
 * its TTL. Confined to the event loop.
 */
final class SessionManager {
  private final ClientSettings settings;
  private final CallDispatcher calls;
  private final List<Call> waiting = new ArrayList<>();
  private @Nullable Session current;
  private @Nullable CallScope opening;

  SessionManager(ClientSettings settings, CallDispatcher calls) {
    this.settings = settings;
    this.calls = calls;
  }

  /**
   * Assigns the call a session and sequence number unless it already has them. Returns false if a
   * session must be opened first; the call is then retried once the session is open.
   */
  boolean assignSequence(Call call, long now) {
    if (call.session != null) {
      return true;
    }
    var session = current;
    if (session != null && !session.isStale(now)) {
      call.assignSession(session, session.begin(now));
      return true;
    }
    current = null;
    waiting.add(call);
    open();
    return false;
  }

  /**
   * Opens a session unless one is already being opened. The request is safe to retry, because an
   * unused session simply expires.
   */
  private void open() {
    if (opening != null) {
      return;
    }
    var operation =
        Operation.newBuilder()
            .setOpenSession(OpenSession.newBuilder().setClient(settings.clientName()))
            .build();
    var scope = new CallScope(settings.timeout().toNanos());
    opening = scope;
    var unused =
        calls
            .submit(new Request.Write(operation, null, false, false), scope)
            .whenComplete(this::onOpened);
  }

  private void onOpened(@Nullable Response response, @Nullable Throwable failed) {
    opening = null;
    var failure = failed;
    if (response != null) {
      var result = response.reply().getWrite().getResult().getSession();
      if (result.getSessionId() == 0) {
        // Without a session ID, the server could not deduplicate retries.
        failure =
            ErrorMapper.exception(
                ErrorCode.INTERNAL, Outcome.UNKNOWN, "the node's response has no session ID");
      } else {
        current =
            new Session(
                result.getSessionId(),
                TimeUnit.MILLISECONDS.toNanos(result.getTtlMs()),
                System.nanoTime());
      }
    }
    var waiters = List.copyOf(waiting);
    waiting.clear();
    for (var call : waiters) {
      if (failure instanceof QuorateException exception) {
        addHistory(call, exception.attempts());
        calls.onSessionFailure(call, exception);
      } else {
        calls.attempt(call);
      }
    }
  }

  /**
   * Adds diagnostics to a call that timed out while waiting for a session, by copying the errors
   * from the failed attempts to open that session.
   */
  void copyOpenErrors(Call call) {
    var scope = opening;
    var open = scope == null ? null : scope.current();
    if (open != null && waiting.contains(call)) {
      addHistory(call, open.history());
      call.lastError = open.lastError == null ? null : asUnsentError(open.lastError);
    }
  }

  private static void addHistory(Call call, List<String> attempts) {
    attempts.forEach(attempt -> call.addHistory("opening a session: " + attempt));
  }

  /**
   * Converts a failure to open a session into the error for a write that was waiting for the
   * session. The write itself was never sent, so its error must not imply any other outcome.
   */
  private static Error asUnsentError(Error error) {
    return ErrorMapper.outcome(error) == io.quorate.proto.v1.Outcome.NOT_APPLIED
        ? error
        : Error.newBuilder()
            .setCode(io.quorate.proto.v1.ErrorCode.UNAVAILABLE)
            .setMessage("could not open a session")
            .setNode(error.getNode())
            .build();
  }

  /**
   * Records that a call has completed. If it is unknown whether the write was applied, the session
   * keeps the write's sequence number so that the application can query the outcome later.
   */
  void onCallDone(Call call, boolean unknown) {
    var session = call.session;
    if (session == null) {
      return;
    }
    if (unknown) {
      session.endUnknown(call.sequence);
    } else {
      session.end(call.sequence);
    }
    var error = call.lastError;
    if (error != null
        && error.getCode() == io.quorate.proto.v1.ErrorCode.SESSION_EXPIRED
        && session == current) {
      current = null;
    }
  }

  /**
   * Discards the current session, because the log entry that opened it may have been rolled back.
   */
  void forget() {
    current = null;
  }

  /**
   * Stops tracking a write with a previously unknown outcome, after the application has obtained
   * the final outcome from the server.
   */
  void onResolved(OperationId operation) {
    var session = current;
    if (session != null && session.id() == operation.sessionId()) {
      session.end(operation.sequence());
    }
  }

  /**
   * Closes the session on the server. Does nothing and returns null if there is no session, or if
   * any write is still in flight or has an unknown outcome.
   */
  @Nullable CompletableFuture<Response> close(long timeoutNanos) {
    var session = current;
    current = null;
    if (session == null || !session.isSettled()) {
      return null;
    }
    var operation =
        Operation.newBuilder()
            .setCloseSession(CloseSession.newBuilder().setSessionId(session.id()))
            .build();
    return calls.submit(
        new Request.Write(operation, null, false, false), new CallScope(timeoutNanos));
  }
}
