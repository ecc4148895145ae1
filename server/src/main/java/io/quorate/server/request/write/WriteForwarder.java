package io.quorate.server.request.write;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.MoreExecutors;
import io.quorate.proto.WritePriority;
import io.quorate.proto.internal.v1.ForwardRequest;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Forwards writes from a follower or replica to the leader over the peer connection. A backlog
 * stays in a {@link WriteQueue}, because nothing can overtake it on that connection.
 *
 * <p>The queue also holds the leader's own writes during a leadership transfer. Writes go to this
 * node's proposer if it is the leader when their turn comes.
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
  private static final Duration MIN_RETRY_DELAY = Duration.ofMillis(20);

  /** A leader change ends the delay. More frequent retries would only slow down the election. */
  private static final Duration MAX_RETRY_DELAY = Duration.ofMillis(200);

  /**
   * How long to wait beyond a forwarded write's deadline before reporting a timeout. The delay lets
   * the connection to the leader report first whether the write was sent at all.
   */
  private static final Duration TIMEOUT_GRACE = Duration.ofMillis(30);

  /** How long a frame whose writes have timed out may still count as in flight. */
  private static final Duration LATE_RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  /** How long the writes in flight may delay the next one. */
  private static final Duration TARGET_DELAY = Duration.ofMillis(200);

  /** How long a write that may be waiting for a stopped member counts as in flight. */
  private static final Duration TRANSFER_TIME = Duration.ofSeconds(1);

  private static final int FRAME_WRITES = 512;
  private static final int FRAME_BYTES = 1 << 20;

  private final Consensus consensus;
  private final LeaderChangeNotifier leaderChanges;
  private final PeerTransport transport;
  private final WriteApi proposer;
  private final Supplier<Optional<String>> unreachablePrimary;
  private final WriteQueue<ForwardedWrite> queue =
      new WriteQueue<>(MAX_WRITES, MAX_BYTES, TARGET_DELAY, System::nanoTime);

  /** Lets one calling thread at a time send, so that the writes keep their order. */
  private final Executor sender = MoreExecutors.newSequentialExecutor(Runnable::run);

  /** Used only by the tasks of {@link #sender}. */
  private String lastLeader = "";

  private volatile boolean holding;

  /**
   * Creates a forwarder that sends the writes received by this node to the leader.
   *
   * @param proposer proposes writes on this node
   * @param unreachablePrimary supplies the error message that tells clients what to do while this
   *     replica cannot reach its primary
   */
  public WriteForwarder(
      Consensus consensus,
      PeerTransport transport,
      WriteApi proposer,
      LeaderChangeNotifier leaderChanges,
      Supplier<Optional<String>> unreachablePrimary) {
    this.unreachablePrimary = unreachablePrimary;
    this.consensus = consensus;
    this.leaderChanges = leaderChanges;
    this.transport = transport;
    this.proposer = proposer;
    consensus.onLeadershipChange(this::sendQueuedLater);
  }

  /** Keeps writes in the queue until {@link #resume} is called or their deadlines pass. */
  public void hold() {
    holding = true;
  }

  public void resume() {
    holding = false;
    sendQueuedLater();
  }

  /**
   * Returns whether a caller's writes must pass through this forwarder even on the leader, because
   * writes are being held, or because they would overtake earlier ones.
   */
  public boolean mustForward(Caller caller) {
    return holding || (!caller.isNode() && !queue.isIdle());
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> requests, RequestContext call, Executor replyExecutor) {
    if (call.caller().isNode()) {
      // The sender keeps the writes until it knows another leader.
      RequestException rejection =
          notLeader(
              holding
                  ? "the leader is transferring leadership"
                  : "the node that this write was forwarded to is not the leader");
      return Collections.nCopies(requests.size(), CompletableFuture.failedFuture(rejection));
    }
    List<ForwardedWrite> batch = new ArrayList<>(requests.size());
    var origin = new Origin(call.caller(), replyExecutor);
    for (WriteRequest request : requests) {
      Deadline deadline = call.deadline().atMost(Deadline.requestTimeout(request.getTimeoutMs()));
      batch.add(new ForwardedWrite(request, call, origin, deadline));
    }
    for (ForwardedWrite write : queue.addAll(batch)) {
      write.reply.completeExceptionally(
          RequestException.overloaded(
              20,
              "too many writes are being forwarded to the leader; all clients share a limit of %d writes or %d MiB"
                  .formatted(MAX_WRITES, MAX_BYTES >> 20)));
    }
    List<CompletableFuture<WriteReply>> replies = batch.stream().map(this::replyTo).toList();
    sendQueued();
    return replies;
  }

  private CompletableFuture<WriteReply> replyTo(ForwardedWrite write) {
    return AsyncCalls.orTimeout(write.reply, write.deadline.remaining().plus(TIMEOUT_GRACE))
        .whenComplete((_, failure) -> {
          boolean timedOut = failure instanceof TimeoutException;
          if (timedOut && write.sent) {
            // It may still be queued on the connection, so handleResponse frees its window.
            queue.remove(write);
          } else {
            queue.finish(List.of(write), failure == null);
          }
          if (timedOut) {
            sendQueuedLater();
          }
        })
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(write.translateTimeout(ExceptionCauses.of(failure))));
  }

  /** Keeps the work of {@link #sendQueued} off the threads of timers and of Raft. */
  private void sendQueuedLater() {
    if (queue.size() > 0) {
      AsyncCalls.REPLIES.execute(this::sendQueued);
    }
  }

  /** Sends the writes for which there is room. Call this after adding or finishing writes. */
  private void sendQueued() {
    sender.execute(() -> {
      String leader = consensus.leadership().leader();
      if (!leader.equals(lastLeader)) {
        lastLeader = leader;
        queue.resetWindows();
      }
      while (!holding) {
        List<ForwardedWrite> batch = queue.take(FRAME_WRITES, FRAME_BYTES);
        if (batch.isEmpty()) {
          return;
        }
        attempt(batch);
      }
    });
  }

  /** Forwards writes to the current leader, or schedules a retry if no leader is known. */
  private void attempt(List<ForwardedWrite> batch) {
    // The time for retries starts with the first attempt.
    batch.forEach(write -> write.retryDeadline = write.retryDeadline.atMost(RETRY_TIMEOUT));
    String leader = consensus.leadership().leader();
    if (leader.equals(consensus.self())) {
      proposeLocally(batch);
    } else if (leader.isEmpty()) {
      RequestException rejection = RequestException.unavailable("no leader is known");
      batch.forEach(write -> write.rejection = rejection);
      retryLater(batch, leader);
    } else if (!consensus.commitPolicy().forwardsWrites()) {
      RequestException rejection =
          notLeader(
              unreachablePrimary
                  .get()
                  .orElseGet(() ->
                      "this node is a replica and does not accept writes; send them to the"
                          + " primary at "
                          + consensus.leaderAddress()));
      batch.forEach(write -> write.reply.completeExceptionally(rejection));
    } else {
      batch.stream()
          .collect(
              Collectors.groupingBy(write -> write.origin, LinkedHashMap::new, Collectors.toList()))
          .values()
          .forEach(writes -> send(leader, writes));
    }
  }

  private void proposeLocally(List<ForwardedWrite> batch) {
    batch.forEach(write -> write.sent = true);
    // Writes that arrived together stay together, so that they can share a log entry.
    List<ForwardedWrite> run = new ArrayList<>();
    for (ForwardedWrite write : batch) {
      if (!run.isEmpty() && !write.call.equals(run.getFirst().call)) {
        proposeRun(run);
        run = new ArrayList<>();
      }
      if (!write.reply.isDone()) {
        run.add(write);
      }
    }
    if (!run.isEmpty()) {
      proposeRun(run);
    }
    // The proposer's queue keeps the order from here on.
    queue.finish(batch, false);
  }

  private void proposeRun(List<ForwardedWrite> run) {
    List<CompletableFuture<WriteReply>> replies =
        proposer.writeAll(
            run.stream().map(ForwardedWrite::withRemainingTimeout).toList(),
            run.getFirst().call,
            run.getFirst().origin.replyExecutor);
    for (int i = 0; i < run.size(); i++) {
      CompletableFuture<WriteReply> result = run.get(i).reply;
      NodeThreads.whenDone(
          replies.get(i),
          (reply, failure) -> {
            if (failure == null) {
              result.complete(reply);
            } else {
              result.completeExceptionally(failure);
            }
          });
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
    for (ForwardedWrite write : batch) {
      if (!frame.isEmpty()
          && (write.priority != frame.getFirst().priority
              || write.needsOwnFrame()
              || frame.getFirst().needsOwnFrame())) {
        sendFrame(leader, frame);
        frame = new ArrayList<>();
      }
      frame.add(write);
      if (write.waitsForMembers()) {
        leaveWindowLater(write);
      }
    }
    if (!frame.isEmpty()) {
      sendFrame(leader, frame);
    }
  }

  private void leaveWindowLater(ForwardedWrite write) {
    var transferred =
        write
            .reply
            .handle((_, _) -> false)
            .completeOnTimeout(true, TRANSFER_TIME.toMillis(), TimeUnit.MILLISECONDS);
    NodeThreads.whenDone(
        transferred,
        (stillWaiting, _) -> {
          if (stillWaiting) {
            queue.leaveWindow(write, false);
            sendQueuedLater();
          }
        });
  }

  private void sendFrame(String leader, List<ForwardedWrite> frame) {
    var forward =
        ForwardRequest.newBuilder()
            .setCaller(frame.getFirst().origin.caller.delegate())
            .setUrgent(frame.getFirst().priority != WritePriority.NORMAL);
    List<ForwardedWrite> sent = new ArrayList<>(frame.size());
    Deadline last = frame.getFirst().deadline;
    for (ForwardedWrite write : frame) {
      // Mark the write as sent before sending it. A concurrent timeout reads this flag to decide
      // whether the write may have been applied.
      write.sent = true;
      if (write.reply.isDone()) {
        queue.leaveWindow(write, false);
      } else {
        sent.add(write);
        last = last.orLater(write.deadline);
        forward.addWrites(write.withRemainingTimeout());
      }
    }
    if (!sent.isEmpty()) {
      Executor replyExecutor = sent.getFirst().origin.replyExecutor;
      Deadline late = Deadline.after(last.remaining().plus(LATE_RESPONSE_TIMEOUT), last.clock());
      NodeThreads.whenDone(
          transport.request(leader, PeerFrame.newBuilder().setForward(forward).build(), last, late),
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
        queue.leaveWindow(write, true);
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
        queue.leaveWindow(write, false);
        write.reply.completeExceptionally(cause);
      }
    }
    retryLater(retryable, leader);
    sendQueued();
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
   * Retries the writes as soon as there is another leader, or after a short delay, and fails those
   * that have no time left for a retry. Must be called only for writes that definitely had no
   * effect.
   */
  private void retryLater(List<ForwardedWrite> batch, String triedLeader) {
    List<ForwardedWrite> waiting = new ArrayList<>(batch.size());
    boolean last =
        batch.stream()
            .anyMatch(write -> write.retryDeadline.remaining().compareTo(MIN_RETRY_DELAY) <= 0);
    String unreachable = last ? unreachableMembersHint() : "";
    Duration delay =
        triedLeader.isEmpty() || transport.isBroken(triedLeader)
            ? MAX_RETRY_DELAY
            : MIN_RETRY_DELAY;
    for (ForwardedWrite write : batch) {
      write.sent = false;
      queue.leaveWindow(write, false);
      if (write.retryDeadline.remaining().compareTo(MIN_RETRY_DELAY) <= 0) {
        write.reply.completeExceptionally(
            write.notForwarded(consensus.leaderAddress(), unreachable));
      } else if (!write.reply.isDone()) {
        waiting.add(write);
        delay = Comparators.min(delay, write.retryDeadline.remaining().dividedBy(2));
      }
    }
    if (!waiting.isEmpty()) {
      CompletableFuture<Void> change = leaderChanges.next(delay);
      if (!consensus.leadership().leader().equals(triedLeader)) {
        change.complete(null);
      }
      NodeThreads.watch(
          change.thenRun(() -> {
            queue.retry(waiting, FRAME_WRITES);
            sendQueued();
          }));
    }
  }

  private RequestException notLeader(String message) {
    return RequestException.notLeader(consensus.leaderAddress(), message);
  }

  /** The caller and the executor, which all writes of a frame share. */
  private record Origin(Caller caller, Executor replyExecutor) {}

  /** A write that is being forwarded to the leader. */
  private static final class ForwardedWrite extends WriteQueue.Write {
    final WriteRequest request;
    final RequestContext call;
    final Origin origin;
    final Deadline deadline;
    volatile Deadline retryDeadline;
    final CompletableFuture<WriteReply> reply = new CompletableFuture<>();

    /** The error from the most recent failed attempt to forward this write to the leader. */
    volatile RequestException rejection = RequestException.unavailable("not tried yet");

    /** Whether the write may have been sent to the leader. Set before it is sent. */
    volatile boolean sent;

    ForwardedWrite(WriteRequest request, RequestContext call, Origin origin, Deadline deadline) {
      super(
          call.caller(), LockWrites.priority(request.getOperation()), request.getSerializedSize());
      this.request = request;
      this.call = call;
      this.origin = origin;
      this.deadline = deadline;
      this.retryDeadline = deadline;
    }

    WriteRequest withRemainingTimeout() {
      int remainingMs = Math.clamp(deadline.remaining().toMillis(), 1, Integer.MAX_VALUE);
      return request.toBuilder().setTimeoutMs(remainingMs).build();
    }

    /** Returns whether the write concern may need more members than the commit does. */
    boolean waitsForMembers() {
      return request.hasConcern();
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
