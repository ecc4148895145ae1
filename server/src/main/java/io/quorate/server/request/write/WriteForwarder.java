package io.quorate.server.request.write;

import io.quorate.proto.internal.v1.ForwardRequest;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Causes;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.Membership;
import io.quorate.server.transport.peer.PeerConnectionException;
import io.quorate.server.transport.peer.PeerTransport;
import io.quorate.server.transport.rpc.Futures;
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
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Hands writes to the leader over its link, on a node that does not lead. What surely had no effect
 * (no leader known, not sent, refused because the target does not lead or is not ready) is tried
 * again for at most {@link #PATIENCE} within the deadline; a write that was sent is never sent
 * again: without an answer its outcome is UNKNOWN. Any thread; never blocks.
 */
public final class WriteForwarder implements WriteApi {
  static final int MOST_WRITES = 20_000;
  static final long MOST_BYTES = 64L << 20;
  static final Duration PATIENCE = Duration.ofSeconds(2);
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** For the link to say first whether a write that is out of time was sent. */
  private static final Duration GRACE = Duration.ofMillis(30);

  private static final int FRAME_WRITES = 512;
  private static final int FRAME_BYTES = 1 << 20;

  private final Consensus replicator;
  private final LeaderChangeNotifier watch;
  private final PeerTransport links;
  private final BooleanSupplier readOnly;
  private final Supplier<Optional<String>> unreachablePrimary;
  private final AtomicInteger writes = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  public WriteForwarder(Consensus replicator, PeerTransport links, LeaderChangeNotifier watch) {
    this(replicator, links, watch, () -> false, Optional::empty);
  }

  /**
   * @param readOnly whether it refuses what clients write, and names the leader once it knows one
   * @param unreachablePrimary the advice for callers while this replica cannot reach its primary
   */
  public WriteForwarder(
      Consensus replicator,
      PeerTransport links,
      LeaderChangeNotifier watch,
      BooleanSupplier readOnly,
      Supplier<Optional<String>> unreachablePrimary) {
    this.unreachablePrimary = unreachablePrimary;
    this.readOnly = readOnly;
    this.replicator = replicator;
    this.watch = watch;
    this.links = links;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> requests, RequestContext call, Executor answering) {
    if (call.caller().isNode()) {
      RequestException refusal =
          notLeader("the node that this write was forwarded to does not lead");
      return Collections.nCopies(requests.size(), CompletableFuture.failedFuture(refusal));
    }
    List<CompletableFuture<WriteReply>> replies = new ArrayList<>(requests.size());
    List<Forwarded> together = new ArrayList<>(requests.size());
    for (WriteRequest request : requests) {
      int size = request.getSerializedSize();
      boolean tooMany = writes.incrementAndGet() > MOST_WRITES;
      if (bytes.addAndGet(size) > MOST_BYTES || tooMany) {
        release(size);
        replies.add(
            CompletableFuture.failedFuture(
                RequestException.overloaded(
                    20, "too many writes are on their way to the leader; at most " + MOST_WRITES)));
      } else {
        Deadline deadline = Deadline.ofRequest(request.getTimeoutMs()).orEarlier(call.deadline());
        Forwarded write = new Forwarded(request, deadline, answering);
        together.add(write);
        replies.add(
            write
                .reply
                .orTimeout(deadline.remaining().plus(GRACE).toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((_, _) -> release(size))
                .exceptionallyCompose(
                    failure ->
                        CompletableFuture.failedFuture(write.described(Causes.of(failure)))));
      }
    }
    attempt(together);
    return replies;
  }

  private void release(int size) {
    writes.decrementAndGet();
    bytes.addAndGet(-size);
  }

  /** Writes of one caller. */
  private void attempt(List<Forwarded> together) {
    String leader = replicator.leadership().leader();
    if (leader.equals(replicator.self())) {
      RequestException refusal = notLeader("this node has just become the leader: ask it again");
      together.forEach(write -> write.reply.completeExceptionally(refusal));
    } else if (leader.isEmpty()) {
      RequestException refusal = RequestException.unavailable("no leader is known");
      together.forEach(write -> write.refusal = refusal);
      again(together);
    } else if (readOnly.getAsBoolean()) {
      RequestException refusal =
          notLeader(
              unreachablePrimary
                  .get()
                  .orElseGet(
                      () ->
                          "this node is a replica and takes no writes, its primary does: "
                              + replicator.leaderAddress()));
      together.forEach(write -> write.reply.completeExceptionally(refusal));
    } else {
      send(leader, together);
    }
  }

  /** Who must be back for there to be a leader; empty = there is about to be one. */
  private String silent() {
    Optional<String> advice = unreachablePrimary.get();
    if (advice.isPresent()) {
      return "; " + advice.get();
    }
    Membership membership = replicator.membership();
    Set<String> silent =
        membership
            .allVoters()
            .filter(id -> !id.equals(replicator.self()) && !links.isUp(id))
            .collect(Collectors.toSet());
    Set<String> others = membership.allVoters().collect(Collectors.toSet());
    others.removeAll(silent);
    return membership.isMajority(others)
        ? ""
        : ": " + membership.names(silent) + " cannot be reached";
  }

  private void send(String leader, List<Forwarded> together) {
    List<Forwarded> frame = new ArrayList<>();
    int frameBytes = 0;
    for (Forwarded write : together) {
      int size = write.request.getSerializedSize();
      boolean full = frame.size() == FRAME_WRITES || frameBytes + size > FRAME_BYTES;
      if (!frame.isEmpty() && (full || write.goesAlone() || frame.getFirst().goesAlone())) {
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

  private void sendFrame(String leader, List<Forwarded> frame) {
    var forward = ForwardRequest.newBuilder();
    List<Forwarded> sent = new ArrayList<>(frame.size());
    Deadline last = frame.getFirst().deadline;
    for (Forwarded write : frame) {
      write.sent = true; // first: it may run out of time at any moment, and then tells by this
      if (!write.reply.isDone()) {
        sent.add(write);
        last = last.orLater(write.deadline);
        long left = Math.max(1, write.deadline.remaining().toMillis());
        forward.addWrites(
            write.request.toBuilder().setTimeoutMs((int) Math.min(left, Integer.MAX_VALUE)));
      }
    }
    if (!sent.isEmpty()) {
      Executor answering = sent.getFirst().answering;
      NodeThreads.whenDone(
          links.ask(leader, LinkFrame.newBuilder().setForward(forward).build(), last),
          (answer, failure) ->
              Futures.answer(answering, () -> settle(leader, sent, answer, failure)));
    }
  }

  /** With the leader's answer, or what became of the frame. */
  private void settle(
      String leader,
      List<Forwarded> frame,
      @Nullable LinkFrame answer,
      @Nullable Throwable failure) {
    List<ForwardResult> results =
        answer == null ? List.of() : answer.getForwarded().getResultsList();
    Throwable lost = failure == null ? null : lost(leader, Causes.of(failure));
    List<Forwarded> unchanged = new ArrayList<>();
    for (int i = 0; i < frame.size(); i++) {
      Forwarded write = frame.get(i);
      ForwardResult result = i < results.size() ? results.get(i) : null;
      if (result != null && result.hasReply()) {
        write.reply.complete(result.getReply());
        continue;
      }
      Throwable why =
          result != null
              ? new RequestException(result.getError())
              : lost != null ? lost : lost(leader, new IllegalStateException("no result"));
      if (why instanceof RequestException refused && isPassing(refused)) {
        write.refusal = refused;
        unchanged.add(write);
      } else {
        write.reply.completeExceptionally(why);
      }
    }
    again(unchanged);
  }

  private Throwable lost(String leader, Throwable failure) {
    String name = replicator.membership().nameOf(leader);
    return switch (failure) {
      case RequestException refused -> refused;
      case PeerConnectionException link when !link.sent() ->
          RequestException.unavailable(
              "leader " + name + " cannot be reached: " + link.getMessage());
      case PeerConnectionException link when link.timedOut() ->
          new TimeoutException(link.getMessage());
      default ->
          RequestException.leadershipLost(
              "sent to leader "
                  + name
                  + ", which did not answer ("
                  + failure.getMessage()
                  + "): the write may still be applied; repeat it with the same session"
                  + " sequence, or resolve it");
    };
  }

  private static boolean isPassing(RequestException refused) {
    ErrorCode code = refused.error().getCode();
    return refused.error().getOutcome() == Outcome.NOT_APPLIED
        && (code == ErrorCode.NOT_LEADER || code == ErrorCode.UNAVAILABLE);
  }

  /** Only for what surely had no effect. */
  private void again(List<Forwarded> together) {
    List<Forwarded> waiting = new ArrayList<>(together.size());
    boolean last =
        together.stream().anyMatch(write -> write.giveUp.remaining().compareTo(PAUSE) <= 0);
    String silent = last ? silent() : "";
    for (Forwarded write : together) {
      write.sent = false;
      if (write.giveUp.remaining().compareTo(PAUSE) <= 0) {
        write.reply.completeExceptionally(write.notForwarded(replicator.leaderAddress(), silent));
      } else if (!write.reply.isDone()) {
        waiting.add(write);
      }
    }
    if (!waiting.isEmpty()) {
      NodeThreads.watch(watch.next(PAUSE).thenRun(() -> attempt(waiting)));
    }
  }

  private RequestException notLeader(String message) {
    return RequestException.notLeader(replicator.leaderAddress(), message);
  }

  /** A write on its way. */
  static final class Forwarded {
    final WriteRequest request;
    final Deadline deadline;
    final Deadline giveUp;
    final Executor answering;
    final CompletableFuture<WriteReply> reply = new CompletableFuture<>();

    /** Why it is tried again. */
    volatile RequestException refusal = RequestException.unavailable("not tried yet");

    /** It may have left this node: set before it does. */
    volatile boolean sent;

    Forwarded(WriteRequest request, Deadline deadline, Executor answering) {
      this.request = request;
      this.deadline = deadline;
      this.answering = answering;
      this.giveUp = deadline.orEarlier(Deadline.after(PATIENCE));
    }

    /**
     * Goes alone in its frame: a frame is answered when all its writes are, so they must take about
     * the same time, and its answer must stay small.
     */
    boolean goesAlone() {
      Operation operation = request.getOperation();
      Concern concern = request.getConcern();
      return concern.getKind() != Concern.Kind.MAJORITY
          || concern.getApplied()
          || operation.hasTransaction()
          || operation.hasOpenSession()
          || WriteApi.returnsValues(operation);
    }

    private RequestException notForwarded(String leader, String silent) {
      String why = "not forwarded: " + refusal.error().getMessage() + silent;
      return new RequestException(
          RequestException.unavailable(why).error().toBuilder().setLeader(leader).build());
    }

    private Throwable described(Throwable failure) {
      return failure instanceof TimeoutException
          ? RequestException.timeout(
              sent ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
              sent
                  ? "the leader did not answer in time: the write may still be applied"
                  : "the write did not reach the leader in time")
          : failure;
    }
  }
}
