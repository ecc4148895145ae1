package io.quorate.server.request.write;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.RequestTrace;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.api.WriteApi;
import io.quorate.server.raft.Consensus;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.Authorizer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for writes on every node. Validates and proposes a write if this node is the
 * leader, and forwards it otherwise.
 */
public final class WriteService implements WriteApi {
  private static final Concern MAJORITY =
      Concern.newBuilder().setKind(Concern.Kind.MAJORITY).build();

  private final Consensus consensus;
  private final Proposer proposer;
  private final WriteConcernWaiter concerns;
  private final WriteApi forwarder;
  private final Predicate<Caller> mustForward;
  private final WriteValidator validator;
  private final WriteReplyBuilder replies;
  private final Supplier<Optional<WriteRejection>> rejection;
  private final Predicate<RequestId> isRecorded;
  private final Authorizer authorizer;
  private final RequestMemoryLimiter memory;

  /**
   * Creates the service that handles the client writes that this node receives.
   *
   * @param forwarder the handler for writes while this node is not the leader
   * @param mustForward tests whether a caller's writes go to the forwarder even on the leader
   * @param rejection supplies the reason to reject writes, or empty to accept them; evaluated once
   *     per batch of writes
   * @param isRecorded tests whether an idempotency key has a recorded result; may block
   * @param authorizer audits attempts to use another user's session or lease
   */
  public WriteService(
      Consensus consensus,
      Proposer proposer,
      WriteConcernWaiter concerns,
      WriteApi forwarder,
      Predicate<Caller> mustForward,
      WriteValidator validator,
      WriteReplyBuilder replies,
      Supplier<Optional<WriteRejection>> rejection,
      Predicate<RequestId> isRecorded,
      Authorizer authorizer,
      RequestMemoryLimiter memory) {
    this.isRecorded = isRecorded;
    this.authorizer = authorizer;
    this.memory = memory;
    this.rejection = rejection;
    this.consensus = consensus;
    this.proposer = proposer;
    this.concerns = concerns;
    this.forwarder = forwarder;
    this.mustForward = mustForward;
    this.validator = validator;
    this.replies = replies;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext call, Executor replyExecutor) {
    var replies = new ArrayList<>(route(writes, call, replyExecutor));
    for (int i = 0; i < replies.size(); i++) {
      WriteRequest write = writes.get(i);
      // A retry returns the result of whichever write had its identity before.
      boolean isRecorded = write.getSessionId() != 0 || write.hasIdempotencyKey();
      if (isRecorded || WriteApi.returnsValues(write.getOperation())) {
        replies.set(
            i, replies.get(i).thenApply(it -> requireMemory(it, isRecorded, call.caller())));
      }
    }
    return replies;
  }

  /**
   * Drops a large result if too many are unsent. Its size is unknown until the write is applied, so
   * a client that does not read its replies could otherwise exhaust the heap with small requests.
   */
  private WriteReply requireMemory(WriteReply reply, boolean isRecorded, Caller caller) {
    if (WriteApi.heapBytes(reply) > WriteApi.SMALL_RESULT_BYTES
        && memory.isOverdrawn(caller.client())) {
      String reason = "was dropped, because too many replies are unread; ";
      throw isRecorded
          ? RequestException.timeout(Outcome.UNKNOWN, "the result " + reason + "retry to get it")
          : WriteApi.resultDropped(reply, reason + "send fewer such writes at once");
    }
    return reply;
  }

  private List<CompletableFuture<WriteReply>> route(
      List<WriteRequest> writes, RequestContext call, Executor replyExecutor) {
    if (!consensus.leadership().isLeader() || mustForward.test(call.caller())) {
      return proposer.entryVersion() >= Entry.VERSION
          ? forwarder.writeAll(writes, call, replyExecutor)
          : writes.stream().map(write -> forwardDuringUpgrade(write, call, replyExecutor)).toList();
    }
    return proposeAll(writes, call, replyExecutor);
  }

  /** Proposes writes on this node, without ever forwarding them. */
  public List<CompletableFuture<WriteReply>> proposeAll(
      List<WriteRequest> writes, RequestContext call, Executor replyExecutor) {
    return propose(writes, rejection.get(), call, replyExecutor);
  }

  private List<CompletableFuture<WriteReply>> propose(
      List<WriteRequest> writes,
      Optional<WriteRejection> currentRejection,
      RequestContext call,
      Executor replyExecutor) {
    List<CompletableFuture<WriteReply>> replies = new ArrayList<>(writes.size());
    List<Proposer.Item> batch = new ArrayList<>(writes.size());
    Principal principal = call.caller().principal();
    Requester requester = Requester.of(principal.user(), principal.restricted());
    Deadline lingerUntil = call.linger().isZero() ? null : Deadline.after(call.linger());
    for (WriteRequest write : writes) {
      try {
        ProposedCommand proposed =
            SessionAndLeaseIdGenerator.assignId(validator.decode(write)).by(requester);
        if (currentRejection.isPresent()
            && (!currentRejection.get().growthOnly() || DiskGrowthClassifier.needsSpace(write))) {
          replies.add(reject(write, proposed, currentRejection.get(), call, replyExecutor));
          continue;
        }
        Concern concern = concerns.of(write);
        concerns.check(concern);
        Deadline deadline = Deadline.ofRequest(write.getTimeoutMs()).orEarlier(call.deadline());
        int bytes = write.getSerializedSize() + 16 + proposed.requester().user().length();
        var item =
            new Proposer.Item(
                proposed,
                call.caller(),
                LockWrites.priority(write.getOperation()),
                bytes,
                deadline,
                replyExecutor);
        item.acceptsTentative =
            write.getAcceptTentative() && WriteConcernWaiter.requiresOnlyLeader(write);
        item.lingerUntil = lingerUntil;
        RequestTrace trace = call.traceOf(write);
        var proposalDone = trace == null ? item.future : ProposalTrace.follow(item, trace);
        batch.add(item);
        replies.add(
            proposalDone.thenCompose(proposal -> {
              String denied = proposal.applied().denied();
              if (!denied.isEmpty()) {
                authorizer.deniedAsNonOwner(
                    call.caller(), write.getOperation().getKindCase(), denied);
              }
              return awaitReply(
                  write.hasIdempotencyKey() ? this.replies.original(proposal) : proposal,
                  LockWrites.needsMajority(proposed.operation(), proposal.applied().result())
                      ? concerns.atLeastMajority(concern)
                      : concern,
                  deadline,
                  trace);
            }));
      } catch (RuntimeException failure) {
        replies.add(CompletableFuture.failedFuture(failure));
      }
    }
    proposer.propose(batch);
    return replies;
  }

  /**
   * Rejects a write, unless it needs no space because its idempotency key has a recorded result. An
   * HTTP library may have sent the retry without the knowledge of the application, which would then
   * be told that an applied write had no effect.
   */
  private CompletableFuture<WriteReply> reject(
      WriteRequest write,
      ProposedCommand proposed,
      WriteRejection reason,
      RequestContext call,
      Executor replyExecutor) {
    var failure = RequestException.of(reason.code(), Outcome.NOT_APPLIED, reason.reason());
    RequestId id = reason.growthOnly() && write.hasIdempotencyKey() ? proposed.requestId() : null;
    if (id == null) {
      return CompletableFuture.failedFuture(failure);
    }
    return AsyncCalls.<WriteReply>callOn(
            AsyncCalls.VIRTUAL_THREADS,
            () ->
                isRecorded.test(id)
                    ? propose(List.of(write), Optional.empty(), call, replyExecutor).getFirst()
                    : CompletableFuture.failedFuture(failure))
        .whenCompleteAsync((_, _) -> {}, task -> AsyncCalls.executeOrRun(replyExecutor, task));
  }

  /** Forwards a write unless it has fields that a leader with an older release would ignore. */
  private CompletableFuture<WriteReply> forwardDuringUpgrade(
      WriteRequest write, RequestContext call, Executor replyExecutor) {
    try {
      if (validator.decode(write).command().minEntryVersion() > proposer.entryVersion()) {
        throw RequestException.notLeader(
            consensus.leaderAddress(),
            "this operation requires a version of Quorate that the leader is not known to run; send"
                + " it to the leader, or upgrade the remaining members");
      }
    } catch (RequestException e) {
      return CompletableFuture.failedFuture(e);
    }
    return forwarder.writeAll(List.of(write), call, replyExecutor).getFirst();
  }

  /**
   * Proposes a change to the access control policy on the leader, and returns its log index once a
   * majority of the members has stored it, whatever the replication mode. The change is accepted
   * even if the disks are full, so that a token can always be revoked.
   */
  public CompletableFuture<Long> changeAuth(
      Command.ChangeAuth command, Principal caller, Deadline deadline) {
    WriteRejection blocked = rejection.get().filter(reason -> !reason.growthOnly()).orElse(null);
    if (blocked != null) {
      return CompletableFuture.failedFuture(
          RequestException.of(blocked.code(), Outcome.NOT_APPLIED, blocked.reason()));
    }
    int bytes = command.change().getSerializedSize() + 16 + caller.user().length();
    ProposedCommand proposed = ProposedCommand.of(command).by(Requester.of(caller.user(), false));
    var item = new Proposer.Item(proposed, bytes, deadline, AsyncCalls.REPLIES);
    proposer.propose(List.of(item));
    return item.future.thenCompose(proposal -> {
      if (proposal.applied().result().hasRejected()) {
        throw RequestException.rejected(proposal.applied().result().getRejected());
      }
      long index = proposal.entryIndex();
      return concerns.await(MAJORITY, index, deadline).thenApply(_ -> index);
    });
  }

  /**
   * Builds the reply once the write concern is satisfied. If the state machine rejected the
   * command, no data changed, so the default write concern is used instead of the requested one.
   */
  private CompletableFuture<WriteReply> awaitReply(
      Proposer.ProposalResult proposal,
      Concern requested,
      Deadline deadline,
      @Nullable RequestTrace trace) {
    if (proposal.isTentative()) {
      return CompletableFuture.completedFuture(
          replies.of(proposal, WriteConcernWaiter.LOCAL, concerns.leaderOnly()));
    }
    AppliedCommand applied = proposal.applied();
    Concern concern = Results.isRejection(applied.result()) ? concerns.defaultConcern() : requested;
    CompletableFuture<List<String>> holders = concerns.await(concern, applied.index(), deadline);
    if (trace != null) {
      holders =
          trace
              .start(Phase.WRITE_CONCERN)
              .set("quorate.write_concern", concern.getKind())
              .endWhenDone(holders);
    }
    return holders.isDone() && !holders.isCompletedExceptionally()
        ? CompletableFuture.completedFuture(replies.of(proposal, concern, holders.join()))
        : holders.handle((names, failure) -> {
          if (failure != null) {
            throw withReply(ExceptionCauses.of(failure), proposal, concern);
          }
          return replies.of(proposal, concern, names);
        });
  }

  /**
   * Adds the write's result to the error that reports an unsatisfied write concern. The write is
   * not rolled back in that case, so the client still needs the result.
   */
  private RuntimeException withReply(
      Throwable failure, Proposer.ProposalResult proposal, Concern concern) {
    if (!(failure instanceof RequestException unmet)) {
      return new CompletionException(failure);
    }
    Error error = unmet.error();
    if (error.getOutcome() == Outcome.APPLIED && proposal.applied().result().hasRejected()) {
      // The entry was applied, but the write was not. A retry receives the rejection.
      return RequestException.timeout(
          Outcome.UNKNOWN, "too few members stored the write's log entry within the deadline");
    }
    WriteReply reply = replies.of(proposal, concern, error.getAcknowledgedByList());
    return new RequestException(error.toBuilder().setWrite(reply).build());
  }

  /**
   * Assigns random IDs to new client sessions and leases on the leader, before the command is
   * appended to the log. IDs derived from log positions would be reused if the cluster were
   * recreated, so a client could end up with another client's session or lease. Thread-safe.
   */
  static final class SessionAndLeaseIdGenerator {
    private static final SecureRandom RANDOM = new SecureRandom();

    private SessionAndLeaseIdGenerator() {}

    /**
     * Returns a copy with a new random ID if the command opens a client session, or grants a lease
     * without specifying an ID. Returns any other command unchanged.
     */
    static ProposedCommand assignId(ProposedCommand proposed) {
      Operation operation = proposed.operation();
      Operation.Builder assigned;
      if (operation.hasOpenSession()) {
        assigned = operation.toBuilder();
        assigned.getOpenSessionBuilder().setSessionId(next());
      } else if (operation.hasLeaseGrant() && operation.getLeaseGrant().getLeaseId() == 0) {
        assigned = operation.toBuilder();
        assigned.getLeaseGrantBuilder().setLeaseId(next());
      } else {
        return proposed;
      }
      return proposed.withCommand(new ClientOperation(assigned.build()));
    }

    private static long next() {
      return RANDOM.nextLong(1, Long.MAX_VALUE);
    }
  }
}
