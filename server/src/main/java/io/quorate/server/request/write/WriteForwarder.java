package io.quorate.server.request.write;

import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.internal.v1.ForwardRequest;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PeerConnectionException;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.Membership;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Forwards writes from a follower or replica to the leader over the peer connection.
 *
 * <p>A write is retried only if it definitely had no effect: no leader was known, the request was
 * not sent, or the receiver was not ready to act as the leader. Retries stop after {@link
 * #RETRY_TIMEOUT} or at the write's deadline. A write that was sent but got no response is never
 * resent, and its outcome is {@code UNKNOWN}. Thread-safe and non-blocking.
 */
public final class WriteForwarder implements WriteApi {
  static final int MAX_WRITES = 20_000;
  static final long MAX_BYTES = 64L << 20;
  static final Duration RETRY_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  /**
   * How long to wait beyond a forwarded write's deadline before reporting a timeout. The delay lets
   * the connection to the leader report first whether the write was sent at all.
   */
  private static final Duration TIMEOUT_GRACE = Duration.ofMillis(30);

  private static final int FRAME_WRITES = 512;
  private static final int FRAME_BYTES = 1 << 20;

  private final Consensus consensus;
  private final LeaderChangeNotifier leaderChanges;
  private final PeerTransport transport;
  private final Supplier<Optional<String>> unreachablePrimary;
  private final AtomicInteger writes = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  /**
   * Creates a forwarder that sends the writes received by this node to the leader.
   *
   * @param unreachablePrimary supplies the error message that tells clients what to do while this
   *     replica cannot reach its primary
   */
  public WriteForwarder(
      Consensus consensus,
      PeerTransport transport,
      LeaderChangeNotifier leaderChanges,
      Supplier<Optional<String>> unreachablePrimary) {
    this.unreachablePrimary = unreachablePrimary;
    this.consensus = consensus;
    this.leaderChanges = leaderChanges;
    this.transport = transport;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> requests, RequestContext call, Executor replyExecutor) {
    if (call.caller().isNode()) {
      RequestException rejection =
          notLeader("the node that this write was forwarded to is not the leader");
      return Collections.nCopies(requests.size(), CompletableFuture.failedFuture(rejection));
    }
    List<CompletableFuture<WriteReply>> replies = new ArrayList<>(requests.size());
    List<ForwardedWrite> batch = new ArrayList<>(requests.size());
    DelegatedCaller caller = call.caller().delegate();
    for (WriteRequest request : requests) {
      int size = request.getSerializedSize();
      boolean tooMany = writes.incrementAndGet() > MAX_WRITES;
      if (bytes.addAndGet(size) > MAX_BYTES || tooMany) {
        release(size);
        replies.add(
            CompletableFuture.failedFuture(
                RequestException.overloaded(
                    20,
                    "too many writes are being forwarded to the leader; the limit is "
                        + (tooMany ? MAX_WRITES + " writes" : (MAX_BYTES >> 20) + " MiB"))));
      } else {
        Deadline deadline = call.deadline().atMost(Deadline.requestTimeout(request.getTimeoutMs()));
        ForwardedWrite write = new ForwardedWrite(request, caller, deadline, replyExecutor);
        batch.add(write);
        replies.add(
            write
                .reply
                .orTimeout(deadline.remaining().plus(TIMEOUT_GRACE).toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((_, _) -> release(size))
                .exceptionallyCompose(
                    failure ->
                        CompletableFuture.failedFuture(
                            write.translateTimeout(ExceptionCauses.of(failure)))));
      }
    }
    attempt(batch);
    return replies;
  }

  private void release(int size) {
    writes.decrementAndGet();
    bytes.addAndGet(-size);
  }

  /**
   * Forwards one caller's writes to the current leader, or schedules a retry if no leader is known.
   */
  private void attempt(List<ForwardedWrite> batch) {
    String leader = consensus.leadership().leader();
    if (leader.equals(consensus.self())) {
      RequestException rejection =
          notLeader("this node has just become the leader; retry the request");
      batch.forEach(write -> write.reply.completeExceptionally(rejection));
    } else if (leader.isEmpty()) {
      RequestException rejection = RequestException.unavailable("no leader is known");
      batch.forEach(write -> write.rejection = rejection);
      retryLater(batch);
    } else if (!consensus.commitPolicy().forwardsWrites()) {
      RequestException rejection =
          notLeader(
              unreachablePrimary
                  .get()
                  .orElseGet(
                      () ->
                          "this node is a replica and does not accept writes; send them to the"
                              + " primary at "
                              + consensus.leaderAddress()));
      batch.forEach(write -> write.reply.completeExceptionally(rejection));
    } else {
      send(leader, batch);
    }
  }

  /**
   * Returns a suffix for the "no leader" error message that names the unreachable members. Returns
   * an empty string if a majority is reachable, because a leader can then be elected.
   */
  private String unreachableMembersHint() {
    Optional<String> advice = unreachablePrimary.get();
    if (advice.isPresent()) {
      return "; " + advice.get();
    }
    Membership membership = consensus.membership();
    Set<String> unreachable =
        membership
            .allVoters()
            .filter(id -> !id.equals(consensus.self()) && !transport.isUp(id))
            .collect(Collectors.toSet());
    Set<String> others = membership.allVoters().collect(Collectors.toSet());
    others.removeAll(unreachable);
    return membership.isMajority(others)
        ? ""
        : ": " + membership.names(unreachable) + " cannot be reached";
  }

  private void send(String leader, List<ForwardedWrite> batch) {
    List<ForwardedWrite> frame = new ArrayList<>();
    int frameBytes = 0;
    for (ForwardedWrite write : batch) {
      int size = write.request.getSerializedSize();
      boolean full = frame.size() == FRAME_WRITES || frameBytes + size > FRAME_BYTES;
      if (!frame.isEmpty() && (full || write.needsOwnFrame() || frame.getFirst().needsOwnFrame())) {
        sendFrame(leader, frame);
        frame = new ArrayList<>();
        frameBytes = 0;
      }
      frame.add(write);
      frameBytes += size;
    }
    if (!frame.isEmpty()) {
      sendFrame(leader, frame);
    }
  }

  private void sendFrame(String leader, List<ForwardedWrite> frame) {
    var forward = ForwardRequest.newBuilder();
    List<ForwardedWrite> sent = new ArrayList<>(frame.size());
    Deadline last = frame.getFirst().deadline;
    for (ForwardedWrite write : frame) {
      // Mark the write as sent before sending it. A concurrent timeout reads this flag to decide
      // whether the write may have been applied.
      write.sent = true;
      if (!write.reply.isDone()) {
        sent.add(write);
        last = last.orLater(write.deadline);
        long remainingMs = Math.max(1, write.deadline.remaining().toMillis());
        forward.addWrites(
            write.request.toBuilder().setTimeoutMs((int) Math.min(remainingMs, Integer.MAX_VALUE)));
      }
    }
    if (sent.stream().anyMatch(ForwardedWrite::hasIdentity)) {
      sent.forEach(write -> forward.addCallers(write.caller));
    }
    if (!sent.isEmpty()) {
      Executor replyExecutor = sent.getFirst().replyExecutor;
      NodeThreads.whenDone(
          transport.request(leader, PeerFrame.newBuilder().setForward(forward).build(), last),
          (response, failure) ->
              AsyncCalls.executeOrRun(
                  replyExecutor, () -> handleResponse(leader, sent, response, failure)));
    }
  }

  /**
   * Completes or retries a batch of forwarded writes, depending on the leader's response or the
   * connection failure.
   */
  private void handleResponse(
      String leader,
      List<ForwardedWrite> frame,
      @Nullable PeerFrame response,
      @Nullable Throwable failure) {
    List<ForwardResult> results =
        response == null ? List.of() : response.getForwarded().getResultsList();
    Throwable frameFailure =
        failure == null ? null : translateFailure(leader, ExceptionCauses.of(failure));
    List<ForwardedWrite> retryable = new ArrayList<>();
    for (int i = 0; i < frame.size(); i++) {
      ForwardedWrite write = frame.get(i);
      ForwardResult result = i < results.size() ? results.get(i) : null;
      if (result != null && result.hasReply()) {
        write.reply.complete(result.getReply());
        continue;
      }
      Throwable cause =
          result != null
              ? new RequestException(result.getError())
              : frameFailure != null
                  ? frameFailure
                  : translateFailure(leader, new IllegalStateException("no result"));
      if (cause instanceof RequestException rejected && isRetryable(rejected)) {
        write.rejection = rejected;
        retryable.add(write);
      } else {
        write.reply.completeExceptionally(cause);
      }
    }
    retryLater(retryable);
  }

  private Throwable translateFailure(String leader, Throwable failure) {
    String name = consensus.membership().nameOf(leader);
    return switch (failure) {
      case RequestException rejected -> rejected;
      case PeerConnectionException e when !e.sent() ->
          RequestException.unavailable("leader " + name + " cannot be reached: " + e.getMessage());
      case PeerConnectionException e when e.timedOut() -> new TimeoutException(e.getMessage());
      default ->
          RequestException.leadershipLost(
              "sent to leader "
                  + name
                  + ", which did not respond ("
                  + failure.getMessage()
                  + "): the write may still be applied; retry it with the same session"
                  + " sequence, or resolve it");
    };
  }

  private static boolean isRetryable(RequestException rejected) {
    ErrorCode code = rejected.error().getCode();
    return rejected.error().getOutcome() == Outcome.NOT_APPLIED
        && (code == ErrorCode.NOT_LEADER || code == ErrorCode.UNAVAILABLE);
  }

  /**
   * Retries the writes after a short delay, and fails those that have no time left for a retry.
   * Must be called only for writes that definitely had no effect.
   */
  private void retryLater(List<ForwardedWrite> batch) {
    List<ForwardedWrite> waiting = new ArrayList<>(batch.size());
    boolean last =
        batch.stream()
            .anyMatch(write -> write.retryDeadline.remaining().compareTo(RETRY_DELAY) <= 0);
    String unreachable = last ? unreachableMembersHint() : "";
    for (ForwardedWrite write : batch) {
      write.sent = false;
      if (write.retryDeadline.remaining().compareTo(RETRY_DELAY) <= 0) {
        write.reply.completeExceptionally(
            write.notForwarded(consensus.leaderAddress(), unreachable));
      } else if (!write.reply.isDone()) {
        waiting.add(write);
      }
    }
    if (!waiting.isEmpty()) {
      NodeThreads.watch(leaderChanges.next(RETRY_DELAY).thenRun(() -> attempt(waiting)));
    }
  }

  private RequestException notLeader(String message) {
    return RequestException.notLeader(consensus.leaderAddress(), message);
  }

  /** A write that is being forwarded to the leader. */
  static final class ForwardedWrite {
    final WriteRequest request;
    final DelegatedCaller caller;
    final Deadline deadline;
    final Deadline retryDeadline;
    final Executor replyExecutor;
    final CompletableFuture<WriteReply> reply = new CompletableFuture<>();

    /** The error from the most recent failed attempt to forward this write to the leader. */
    volatile RequestException rejection = RequestException.unavailable("not tried yet");

    /** Whether the write may have been sent to the leader. Set before it is sent. */
    volatile boolean sent;

    ForwardedWrite(
        WriteRequest request, DelegatedCaller caller, Deadline deadline, Executor replyExecutor) {
      this.request = request;
      this.caller = caller;
      this.deadline = deadline;
      this.replyExecutor = replyExecutor;
      this.retryDeadline = deadline.atMost(RETRY_TIMEOUT);
    }

    boolean hasIdentity() {
      return !caller.getUser().isEmpty() || !caller.getNode().isEmpty();
    }

    /**
     * Returns whether the write must be forwarded in a message of its own. The leader responds to a
     * message only when all writes in it have completed, so a write that may be slow or have a
     * large result is not batched with others.
     */
    boolean needsOwnFrame() {
      Operation operation = request.getOperation();
      Concern concern = request.getConcern();
      return concern.getKind() != Concern.Kind.MAJORITY
          || concern.getApplied()
          || operation.hasTransaction()
          || operation.hasOpenSession()
          || WriteApi.returnsValues(operation);
    }

    private RequestException notForwarded(String leader, String unreachable) {
      String cause = "not forwarded: " + rejection.error().getMessage() + unreachable;
      return new RequestException(
          RequestException.unavailable(cause).error().toBuilder().setLeader(leader).build());
    }

    private Throwable translateTimeout(Throwable failure) {
      return failure instanceof TimeoutException
          ? RequestException.timeout(
              sent ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
              sent
                  ? "the leader did not respond in time; the write may still be applied"
                  : "the write did not reach the leader in time")
          : failure;
    }
  }
}
