package io.quorate.server.request.write;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.ProposedCommand;
import io.quorate.command.SessionOperation;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Error;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** A write on any node: proposed when this node leads, forwarded when another does. */
public final class WriteService implements WriteApi {
  private final Consensus replicator;
  private final Proposer proposer;
  private final WriteConcerns concerns;
  private final WriteApi others;
  private final WriteValidator checks;
  private final WriteReplies replies;
  private final Supplier<CompletableFuture<Void>> membersAsked;
  private final Supplier<Optional<WriteRejection>> refusal;

  /** Takes all writes, whatever they need. */
  public WriteService(
      Consensus replicator,
      Proposer proposer,
      WriteConcerns concerns,
      WriteApi others,
      WriteValidator checks,
      WriteReplies replies,
      Supplier<CompletableFuture<Void>> membersAsked) {
    this(replicator, proposer, concerns, others, checks, replies, membersAsked, Optional::empty);
  }

  /**
   * @param others takes writes while another node leads
   * @param membersAsked completes once it is known which version of log entries the members apply:
   *     older ones would give a new session an id counted from the log
   * @param refusal asked once for all writes that come together; empty = they are taken
   */
  public WriteService(
      Consensus replicator,
      Proposer proposer,
      WriteConcerns concerns,
      WriteApi others,
      WriteValidator checks,
      WriteReplies replies,
      Supplier<CompletableFuture<Void>> membersAsked,
      Supplier<Optional<WriteRejection>> refusal) {
    this.refusal = refusal;
    this.replicator = replicator;
    this.proposer = proposer;
    this.concerns = concerns;
    this.others = others;
    this.checks = checks;
    this.replies = replies;
    this.membersAsked = membersAsked;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext call, Executor answering) {
    if (!replicator.leadership().leads()) {
      return others.writeAll(writes, call, answering);
    }
    List<CompletableFuture<WriteReply>> replies = new ArrayList<>(writes.size());
    List<Proposer.Item> together = new ArrayList<>(writes.size());
    Optional<WriteRejection> refused = refusal.get();
    for (WriteRequest write : writes) {
      try {
        ProposedCommand proposed = IdGenerator.given(checks.decode(write));
        if (refused.isPresent()
            && (!refused.get().growthOnly() || SpaceGrowth.isIn(write.getOperation()))) {
          throw RequestException.of(refused.get().code(), Outcome.NOT_APPLIED, refused.get().why());
        }
        Concern concern = concerns.of(write);
        concerns.check(concern);
        Deadline deadline = Deadline.ofRequest(write.getTimeoutMs()).orEarlier(call.deadline());
        var item = new Proposer.Item(proposed, write.getSerializedSize() + 16, deadline, answering);
        item.acceptsTentative =
            write.getAcceptTentative() && WriteConcerns.leavesItToTheLeader(write);
        if (dependsOnVersion(proposed.command()) && !membersAsked.get().isDone()) {
          NodeThreads.watch(membersAsked.get().thenRun(() -> proposer.propose(List.of(item))));
        } else {
          together.add(item);
        }
        replies.add(item.future.thenCompose(placed -> answer(placed, concern, deadline)));
      } catch (RuntimeException failure) {
        replies.add(CompletableFuture.failedFuture(failure));
      }
    }
    proposer.propose(together);
    return replies;
  }

  /** Of the entries that all members know. */
  private static boolean dependsOnVersion(Command command) {
    return command instanceof SessionOperation.Open || command.since() > 1;
  }

  /** A refusal changed nothing that members could hold, so it waits for no more than the commit. */
  private CompletableFuture<WriteReply> answer(
      Proposer.Placed placed, Concern asked, Deadline deadline) {
    if (placed.isTentative()) {
      return CompletableFuture.completedFuture(
          replies.of(placed, WriteConcerns.LOCAL, concerns.leaderAlone()));
    }
    AppliedCommand applied = placed.applied();
    Concern concern = applied.result().isRefusal() ? concerns.ofMode() : asked;
    CompletableFuture<List<String>> holders = concerns.await(concern, applied.index(), deadline);
    return holders.isDone() && !holders.isCompletedExceptionally()
        ? CompletableFuture.completedFuture(replies.of(placed, concern, holders.join()))
        : holders.handle(
            (names, failure) -> {
              if (failure != null) {
                throw withReply(Causes.of(failure), placed, concern);
              }
              return replies.of(placed, concern, names);
            });
  }

  /** The write stays although its concern was not met: its caller must learn what it did. */
  private RuntimeException withReply(Throwable failure, Proposer.Placed placed, Concern concern) {
    if (!(failure instanceof RequestException unmet)) {
      return new CompletionException(failure);
    }
    Error error = unmet.error();
    WriteReply reply = replies.of(placed, concern, error.getAcknowledgedByList());
    return new RequestException(error.toBuilder().setWrite(reply).build());
  }
}
