package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.QuorateException;
import io.quorate.proto.WritePriority;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Topology;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/*
 * Lifecycle of a call:
 *
 * <pre>
 * submit ─ begin ─┬─► attempt ──► response ─────────────► finish
 *                 │      ▲  │ error, disconnect, overdue     ▲
 *                 │      │  ▼                                │
 *                 └─► waiting (for node, session, backoff) ──┘ deadline, cancel, close
 * </pre>
 *
 * The timer checks each call at the earliest of its deadline, its next retry, and the time at
 * which its last attempt becomes overdue. Every call therefore completes by its deadline,
 * regardless of how the nodes behave or of cases that this class fails to handle.
 *
 * The outcome of a write is derived from its attempts. If an attempt was passed to gRPC and got no
 * response, or got an UNKNOWN outcome, the write is uncertain. A later rejection does not change
 * that, because the earlier attempt may still arrive. Only the result that the replicated session
 * recorded for the sequence number (success, a failed precondition, or an abort) is conclusive.
 */
/**
 * Drives each call through routing, retries and hedging until it completes. All methods except
 * {@link #submit}, {@link #cancel} and {@link #awaitEarlierWrites} must run on the event loop.
 */
final class CallDispatcher implements Connection.Events {
  private static final int MAX_REDIRECTS = 3;

  /** The size of the largest write that is sent to a second node while the first may be alive. */
  private static final int MAX_HEDGED_BYTES = 16 << 10;

  private static final long SHORT_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long PROBE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Allows for a pause of the node, because a long call that moves loses its progress. */
  private static final int MAX_SILENT_INTERVALS = 3;

  private static final Error MISMATCHED_RESPONSE =
      Error.newBuilder()
          .setCode(ErrorCode.INTERNAL)
          .setOutcome(Outcome.UNKNOWN)
          .setMessage("the node's response does not match the request type")
          .build();

  private static final Error BEHIND_WRITES =
      Error.newBuilder()
          .setCode(ErrorCode.TIMEOUT)
          .setMessage("the revocation was waiting for this client's earlier writes")
          .build();

  private final ClientEventLoop loop;
  private final EndpointManager members;
  private final CallRouter router;
  private final SessionManager sessions;
  private final SessionTokenTracker token;
  private final LostWriteCheck lostWrites;
  private final RetryPolicy retries = new RetryPolicy(System.nanoTime());
  private final ConcurrentLinkedQueue<Call> inbox = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private final SharedTimer timer;
  private final Runnable onNewEpoch;
  private final Set<Call> outstanding = new LinkedHashSet<>();
  private final Set<Call> waiting = new LinkedHashSet<>();

  /** The connections for which a probe is scheduled. */
  private final Set<Connection> probed = new LinkedHashSet<>();

  /**
   * The scopes of the outstanding normal writes, and the actions of the releases that wait behind
   * them.
   */
  private final Set<Object> ordered = new LinkedHashSet<>();

  private volatile boolean closed;

  /** The highest epoch that a node has reported, or 0. */
  private long epoch;

  CallDispatcher(
      ClientSettings settings,
      ClientEventLoop loop,
      ChannelFactory channels,
      SessionTokenTracker token,
      Runnable onNewEpoch) {
    this.onNewEpoch = onNewEpoch;
    this.loop = loop;
    this.token = token;
    timer = new SharedTimer(loop, this::checkDueCalls);
    members =
        new EndpointManager(
            settings.endpoints(), settings.discover(), settings.region(), loop, channels, this);
    router = new CallRouter(members, settings.region());
    sessions = new SessionManager(settings, this);
    lostWrites = new LostWriteCheck(this, token, channels.identity);
  }

  EndpointManager members() {
    return members;
  }

  SessionManager sessions() {
    return sessions;
  }

  /**
   * Submits a request. May be called from any thread. The future completes on the event loop, with
   * a {@link QuorateException} on failure, so dependent stages must not block.
   */
  CompletableFuture<Response> submit(Request request, CallScope scope) {
    var call = new Call(request, scope);
    scope.setCurrent(call);
    inbox.add(call);
    if (drainScheduled.compareAndSet(false, true)) {
      wake(scope);
    }
    return call.response;
  }

  private void wake(CallScope scope) {
    try {
      if (!loop.tryExecute(this::drain)) {
        drainClosed();
      }
    } catch (Throwable e) {
      // The caller is about to receive this exception, so cancel the call that was just queued.
      // Otherwise, the event loop would still send the request even though the caller saw a
      // failure.
      scope.cancel();
      drainScheduled.set(false);
      throw e;
    }
  }

  /**
   * Fails the request in progress for an API call with {@link
   * io.quorate.client.CancelledException}. The event loop adds none of the call's requests to a
   * frame from now on, even if it handles other events before it fails the call. May be called from
   * any thread.
   */
  void cancel(CallScope scope) {
    scope.cancel();
    var unused =
        loop.tryExecute(() -> {
          var call = scope.current();
          if (call != null && outstanding.contains(call)) {
            fail(call, CallFailure.cancelled(call));
          }
        });
  }

  private void drain() {
    drainScheduled.set(false);
    for (var call = inbox.poll(); call != null; call = inbox.poll()) {
      runGuarded(call, this::begin);
    }
  }

  /** Runs a step of a call. If the step throws, only that call fails. */
  private void runGuarded(Call call, Consumer<Call> step) {
    try {
      step.accept(call);
    } catch (Throwable e) {
      fail(call, ClientContext.internalError(e));
    }
  }

  /**
   * Fails all queued calls after the event loop has stopped. This method can safely run on the
   * caller's thread, because no other thread uses these calls.
   */
  private void drainClosed() {
    drainScheduled.set(false);
    for (var call = inbox.poll(); call != null; call = inbox.poll()) {
      call.done = true;
      call.fail(CallFailure.closed(call));
    }
  }

  private void begin(Call call) {
    if (closed) {
      call.done = true;
      call.fail(CallFailure.closed(call));
      return;
    }
    outstanding.add(call);
    retries.onCall();
    members.start();
    if (call.scope.isCancelled()) {
      fail(call, CallFailure.cancelled(call));
    } else if (RequestEncoder.size(call.request) > RequestEncoder.MAX_REQUEST_BYTES) {
      fail(call, CallFailure.tooLarge(call));
    } else if (call.isWrite(WritePriority.RELEASE)
        && !call.scope.mayOvertake
        && !ordered.isEmpty()) {
      call.lastError = BEHIND_WRITES;
      scheduleCheck(call);
      ordered.add(
          (Runnable)
              () -> {
                call.lastError = null;
                loop.tryExecute(() -> runGuarded(call, this::attempt));
              });
    } else {
      if (call.isWrite(WritePriority.NORMAL)) {
        ordered.add(call.scope);
      }
      attempt(call);
    }
  }

  /**
   * Blocks an application thread, uninterruptibly, until all normal writes that were submitted
   * earlier have completed or failed.
   */
  void awaitEarlierWrites() {
    var done = new CompletableFuture<Void>();
    Runnable register =
        () -> {
          drain();
          ordered.add((Runnable) () -> done.complete(null));
          runReleases();
        };
    if (!loop.inEventLoop() && loop.tryExecute(register)) {
      done.join();
    }
  }

  /** Lets releases pass, unless the call has started another one, as a delete in chunks does. */
  private void onScopeStep(Call done) {
    var next = done.scope.current();
    if ((next == null || next.done) && ordered.remove(done.scope)) {
      runReleases();
    }
  }

  private void runReleases() {
    while (!ordered.isEmpty() && ordered.iterator().next() instanceof Runnable release) {
      ordered.remove(release);
      release.run();
    }
  }

  /**
   * Sends the call to the best available node, or parks the call until a node is available. Does
   * nothing if the call has already completed.
   */
  void attempt(Call call) {
    if (call.done) {
      return;
    }
    if (call.scope.isCancelled()) {
      fail(call, CallFailure.cancelled(call));
      return;
    }
    waiting.remove(call);
    call.retryAt = Call.NEVER;
    var now = System.nanoTime();
    if (now - call.started >= call.deadline()) {
      fail(call, CallFailure.timedOut(call));
      return;
    }
    var node = router.pick(call);
    var connection = node == null ? null : node.connection;
    if (connection == null) {
      var wrongCluster = members.wrongClusterError();
      var refusal = members.refusal(call.started);
      if (wrongCluster != null) {
        fail(call, CallFailure.rejected(call, wrongCluster, false));
      } else if (refusal != null) {
        members.downReasons().forEach(call::addHistory);
        fail(call, CallFailure.rejected(call, refusal, false));
      } else {
        park(call, retries.delayWithoutNode(call), true);
      }
      return;
    }
    if (lostWrites.holdIfUnverified(call)
        || (call.request instanceof Request.Write write
            && write.inSession()
            && !sessions.assignSequence(call, now))) {
      scheduleCheck(call);
      return;
    }
    if (call.request instanceof Request.Connection || call.request instanceof Request.Watch) {
      connection.handOut();
      complete(call, new Response(Reply.getDefaultInstance(), connection, null));
      return;
    }
    send(call, connection, now);
  }

  private void send(Call call, Connection connection, long now) {
    var thirdOfTimeout = call.deadline() / 3;
    var baseTimeout =
        call.isLongRunning()
            ? thirdOfTimeout
            : Math.min(thirdOfTimeout, connection.node().roundTrip.timeoutNanos());
    var attemptTimeout = baseTimeout << Math.min(4, call.hedges);
    var attempt = new CallAttempt(call, connection, now, attemptTimeout);
    call.pendingAttempts.add(attempt);
    call.scope.countAttempt();
    call.lastNode = connection.node();
    if (call.span != null) {
      call.span.onAttempt(connection.node());
    }
    connection.send(attempt);
    scheduleCheck(call);
    if (needsProbes(call) && probed.add(connection)) {
      scheduleProbe(connection, 0);
    }
  }

  /**
   * Returns whether the call could move to another node, but becomes overdue too late to reveal
   * that its node has failed.
   */
  private static boolean needsProbes(Call call) {
    return call.isLongRunning() && !(call.request instanceof Request.Page);
  }

  /** Pings a silent node for as long as it has such a call, and suspects it if it stays silent. */
  private void scheduleProbe(Connection connection, int silentIntervals) {
    var since = System.nanoTime();
    loop.scheduleTimeout(
        () -> {
          if (outstanding.stream()
              .filter(CallDispatcher::needsProbes)
              .flatMap(call -> call.pendingAttempts.stream())
              .noneMatch(attempt -> attempt.connection == connection)) {
            probed.remove(connection);
            return;
          }
          var silent = connection.lastReceivedNanos() - since < 0 ? silentIntervals + 1 : 0;
          if (silent >= MAX_SILENT_INTERVALS) {
            members.suspect(connection.node());
          } else if (silent > 0) {
            connection.ping();
          }
          scheduleProbe(connection, silent);
        },
        PROBE_INTERVAL_NANOS);
  }

  private void park(Call call, long delay, boolean wakeable) {
    call.retryAt = call.elapsed() + delay;
    call.wakeable = wakeable;
    waiting.add(call);
    scheduleCheck(call);
  }

  /**
   * Immediately retries the calls that are in backoff, except those that must wait for their full
   * delay. Called when the client has connected to a node or learned of a new leader.
   */
  private void wakeAll() {
    for (var call : List.copyOf(waiting)) {
      if (call.wakeable) {
        call.lastNode = null;
        attempt(call);
      }
    }
  }

  private void scheduleCheck(Call call) {
    if (call.done) {
      return;
    }
    var at = Math.min(call.deadline(), call.retryAt);
    if (!call.pendingAttempts.isEmpty()) {
      var last = call.pendingAttempts.get(call.pendingAttempts.size() - 1);
      at = Math.min(at, last.overdueAtNanos - call.started);
    }
    call.dueAt = at;
    timer.runBy(call.started + at);
  }

  private void checkDueCalls() {
    var earliest = Call.NEVER;
    var now = System.nanoTime();
    for (var call : List.copyOf(outstanding)) {
      var remaining = call.started + call.dueAt - now;
      if (remaining <= 0) {
        runGuarded(call, this::checkCall);
      } else {
        earliest = Math.min(earliest, remaining);
      }
    }
    if (earliest != Call.NEVER) {
      timer.runBy(now + earliest);
    }
  }

  private void checkCall(Call call) {
    if (call.done) {
      return;
    }
    var now = System.nanoTime();
    if (now - call.scope.deadline() >= 0) {
      sessions.copyOpenErrors(call);
      if (call.history().isEmpty() && call.lastError == null) {
        members.downReasons().forEach(call::addHistory);
        call.lastError = members.rejection();
      }
      fail(call, CallFailure.timedOut(call));
    } else if (now - call.started >= call.retryAt) {
      attempt(call);
    } else if (!call.pendingAttempts.isEmpty()) {
      var last = call.pendingAttempts.get(call.pendingAttempts.size() - 1);
      if (now - last.overdueAtNanos >= 0) {
        onOverdue(call, last, now);
      }
    }
    scheduleCheck(call);
  }

  /**
   * Handles an attempt whose response is overdue by hedging: the request is also sent to another
   * node. The original attempt stays pending, and its response is still accepted.
   *
   * <p>Each copy of a write is replicated. A write that is large, or whose node is working through
   * a backlog, is therefore sent again only if its connection fails.
   */
  private void onOverdue(Call call, CallAttempt attempt, long now) {
    var node = attempt.connection.node();
    var unresponsive = attempt.connection.lastReceivedNanos() - attempt.checkedNanos < 0;
    var progressing = attempt.connection.lastWriteReplyNanos() - attempt.checkedNanos > 0;
    attempt.checkedNanos = now;
    call.addHistory(
        "%s: no response for %d ms"
            .formatted(node, TimeUnit.NANOSECONDS.toMillis(now - attempt.startNanos)));
    if (call.span != null) {
      call.span.onOverdue(node);
    }
    if (unresponsive) {
      members.suspect(node);
    }
    if (!progressing
        && attempt.isSent()
        && call.request instanceof Request.Write write
        && write.concern() != null) {
      // The write may be waiting for a member that is down, which must not block other writes.
      attempt.connection.leaveWindow(attempt, false);
    }
    if (call.isWrite(WritePriority.NORMAL)
        && (progressing
            || !attempt.isSent()
            || RequestEncoder.size(call.request) > MAX_HEDGED_BYTES)) {
      attempt.overdueAtNanos = now + node.roundTrip.timeoutNanos();
      return;
    }
    attempt.overdueAtNanos = now + (attempt.overdueAtNanos - attempt.startNanos);
    call.hedges++;
    call.failedNodes.add(node);
    var other = router.pick(call);
    var connection = other == null || other == node ? null : other.connection;
    if (connection != null && (unresponsive || retries.mayHedge(now))) {
      send(call, connection, now);
    }
  }

  @Override
  public void onUp(Connection connection) {
    members.onConnected(connection);
    wakeAll();
  }

  @Override
  public void onTopology(Connection connection, Topology topology) {
    lostWrites.onTerm(topology.getTerm());
    if (members.update(connection, topology)) {
      wakeAll();
    }
    if (connection.epoch() > epoch) {
      if (epoch != 0) {
        onNewEpoch.run();
      }
      epoch = connection.epoch();
    }
  }

  @Override
  public void onReply(CallAttempt attempt, Reply reply) {
    var call = attempt.call;
    var node = attempt.connection.node();
    var latency = attempt.connection.lastReceivedNanos() - attempt.sentNanos();
    if (!call.isLongRunning()) {
      node.roundTrip.sample(latency);
      if (!call.isWrite()) {
        node.readRoundTrip.sample(latency);
      }
    }
    members.onResponse(node);
    token.observe(reply);
    call.pendingAttempts.remove(attempt);
    if (call.done) {
      return;
    }
    if (reply.hasError()) {
      onError(call, attempt, reply.getError(), false);
    } else if (reply.hasWrite() && reply.getWrite().getResult().hasRejected()) {
      var write = reply.getWrite();
      onError(call, attempt, ErrorMapper.error(write.getResult(), write.getNode()), true);
    } else if (reply.hasRead() && lostWrites.holdReadIfUnverified(call, reply.getRead())) {
      scheduleCheck(call);
    } else if (call.isWrite() ? reply.hasWrite() : reply.hasRead()) {
      complete(call, new Response(reply, attempt.connection, call.operationId()));
    } else {
      onError(call, attempt, MISMATCHED_RESPONSE, false);
    }
  }

  @Override
  public void onDown(Connection connection, String reason, List<CallAttempt> pending) {
    if (connection.node() == members.leader()) {
      lostWrites.onLeaderLost();
    }
    members.onDisconnected(connection.node(), reason);
    for (var attempt : pending) {
      var call = attempt.call;
      call.pendingAttempts.remove(attempt);
      if (call.done) {
        continue;
      }
      call.uncertain |= call.isWrite() && attempt.isSent();
      call.addHistory(connection.node() + ": " + reason);
      if (call.span != null) {
        call.span.onConnectionLost(connection.node());
      }
      if (closed || !call.pendingAttempts.isEmpty()) {
        scheduleCheck(call);
      } else if (call.connectionLosses++ == 0) {
        attempt(call);
      } else {
        retryLater(call);
      }
    }
  }

  private void onError(Call call, CallAttempt attempt, Error error, boolean replicated) {
    call.addHistory(attempt.connection.node() + ": " + ErrorMapper.text(error));
    if (call.span != null) {
      call.span.onError(attempt.connection.node(), error);
    }
    call.lastError = error;
    call.failedNodes.add(attempt.connection.node());
    call.uncertain |= call.isWrite() && ErrorMapper.outcome(error) == Outcome.UNKNOWN;
    if (!error.getLeader().isEmpty()) {
      members.applyLeaderHint(attempt.connection.node(), error.getLeader());
    }
    if (error.getCode() == ErrorCode.UNAUTHENTICATED
        && attempt.connection.mayHaveOlderCredentials(call.started)) {
      // A stream keeps the token with which it was opened. A new one uses the current files.
      attempt.connection.close(ErrorMapper.text(error));
      retryLater(call);
    } else if (!RetryPolicy.shouldRetry(call, error.getCode())) {
      fail(call, CallFailure.rejected(call, error, replicated));
    } else if (error.getCode() == ErrorCode.OVERLOADED) {
      if (replicated && call.session != null) {
        // The server keeps each write's result for deduplication, and this session has reached the
        // limit on such results. Stop tracking writes with an unknown outcome, so that the server
        // can discard old results.
        call.session.abandonBlockingUnknowns();
      }
      onOverloaded(call, error);
    } else if (isRedirect(call, attempt, error)) {
      call.redirects++;
      attempt(call);
    } else {
      retryLater(call);
    }
  }

  private boolean isRedirect(Call call, CallAttempt attempt, Error error) {
    var leader = members.leader();
    return error.getCode() == ErrorCode.NOT_LEADER
        && leader != null
        && leader.isUp()
        && leader != attempt.connection.node()
        && call.redirects < MAX_REDIRECTS;
  }

  private void onOverloaded(Call call, Error error) {
    var retryAfterNanos = TimeUnit.MILLISECONDS.toNanos(error.getRetryAfterMs());
    if (call.elapsed() + retryAfterNanos >= call.deadline()) {
      fail(call, CallFailure.rejected(call, error, false));
      return;
    }
    if (call.isWrite()) {
      // Retry the write on the same node. Every write ends up at the leader, so switching nodes
      // would not avoid the overload.
      call.lastNode = null;
    }
    park(call, retries.delayAfterOverload(call, retryAfterNanos), false);
  }

  /** Retries the call after a short delay, unless it has already completed. */
  void attemptSoon(Call call) {
    if (!call.done) {
      park(call, SHORT_RETRY_NANOS, true);
    }
  }

  private void retryLater(Call call) {
    park(call, retries.delay(call, System.nanoTime()), true);
  }

  /**
   * Handles a failure to open a session for the call: retries later if the error is retryable, and
   * fails the call otherwise.
   */
  void onSessionFailure(Call call, QuorateException cause) {
    if (call.done) {
      return;
    }
    // A code such as CONCERN_NOT_MET would tell the caller that its own write was committed.
    if (cause.retryable() || cause.outcome() == io.quorate.client.Outcome.APPLIED) {
      retryLater(call);
    } else {
      fail(call, CallFailure.withoutSession(call, cause));
    }
  }

  private void complete(Call call, Response response) {
    if (markDone(call)) {
      sessions.onCallDone(call, false);
      call.complete(response);
      onScopeStep(call);
    }
  }

  void fail(Call call, QuorateException failure) {
    if (markDone(call)) {
      sessions.onCallDone(call, failure.outcome() == io.quorate.client.Outcome.UNKNOWN);
      call.fail(failure);
      onScopeStep(call);
    }
  }

  private boolean markDone(Call call) {
    if (call.done) {
      return false;
    }
    call.done = true;
    outstanding.remove(call);
    waiting.remove(call);
    call.pendingAttempts.forEach(attempt -> attempt.connection.abandon(attempt));
    call.pendingAttempts.clear();
    return true;
  }

  /** Fails all outstanding calls and closes all connections. */
  void close() {
    closed = true;
    for (var call : List.copyOf(outstanding)) {
      fail(call, CallFailure.closed(call));
    }
    members.close();
    drain();
    ordered.removeIf(CallScope.class::isInstance);
    runReleases();
  }

  boolean isClosed() {
    return closed;
  }
}
