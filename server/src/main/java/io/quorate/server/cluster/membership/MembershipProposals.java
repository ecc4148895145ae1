package io.quorate.server.cluster.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Results;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.text.TermFormat;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the leader's node registrations and election records to the log. Thread-safe.
 *
 * <p>A primary cannot commit while it has too few replicas for its write quorum. The caller is the
 * component that adds replicas, so waiting for the commit would deadlock. In that case the proposal
 * is reported as successful immediately. A proposal that was definitely not applied is then retried
 * in the background, and a permanent failure is logged as a warning.
 */
public final class MembershipProposals implements CommandProposer {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipProposals.class);
  private static final int MAX_ATTEMPTS = 20;

  private final CommandProposer log;
  private final BooleanSupplier lacksReplicas;
  private final LongSupplier term;
  private final Executor retries;

  /**
   * The latest pending proposal for each node registration or election record. It is tracked so
   * that a retry never overwrites a newer command.
   */
  @GuardedBy("this")
  private final Map<String, CompletableFuture<AppliedCommand>> pending = new HashMap<>();

  /**
   * Creates an instance that proposes to {@code log}, which must not block.
   *
   * @param term the current term; commands are retried only in the term in which they were proposed
   * @param retries runs a task after the delay between attempts
   */
  public MembershipProposals(
      CommandProposer log, BooleanSupplier lacksReplicas, LongSupplier term, Executor retries) {
    this.log = log;
    this.lacksReplicas = lacksReplicas;
    this.term = term;
    this.retries = retries;
  }

  @Override
  public CompletableFuture<AppliedCommand> propose(Command command) {
    boolean callerCanWait = !lacksReplicas.getAsBoolean();
    long proposedIn = term.getAsLong();
    synchronized (this) {
      pending.remove(recordKey(command));
      CompletableFuture<AppliedCommand> result = log.propose(command);
      if (callerCanWait || result.isDone()) {
        return result;
      }
      track(command, result, proposedIn, 1);
    }
    return CompletableFuture.completedFuture(new AppliedCommand(Results.DONE, 0, false));
  }

  @GuardedBy("this")
  private void track(
      Command command, CompletableFuture<AppliedCommand> result, long proposedIn, int attempt) {
    pending.put(recordKey(command), result);
    NodeThreads.whenDone(
        result,
        (_, failure) ->
            retries.execute(() -> settle(command, result, failure, proposedIn, attempt)));
  }

  private void settle(
      Command command,
      CompletableFuture<AppliedCommand> result,
      @Nullable Throwable failure,
      long proposedIn,
      int attempt) {
    boolean sameTerm = term.getAsLong() == proposedIn;
    synchronized (this) {
      if (!pending.remove(recordKey(command), result) || failure == null) {
        return;
      }
      Throwable cause = ExceptionCauses.of(failure);
      boolean notApplied =
          cause instanceof RequestException e && e.error().getOutcome() == Outcome.NOT_APPLIED;
      if (notApplied && sameTerm && attempt < MAX_ATTEMPTS) {
        track(command, log.propose(command), proposedIn, attempt + 1);
      } else {
        LOG.warn(
            "the record of {} was proposed while replicas were missing and {}: {}",
            recordKey(command),
            notApplied ? "was not applied" : "may not have been applied",
            cause.getMessage());
      }
    }
  }

  /**
   * Returns a key for the node registration or election record that the command writes. Commands
   * with the same key replace each other.
   */
  private static String recordKey(Command command) {
    return switch (command) {
      case Command.RegisterNode node -> "node " + node.id();
      case Command.ForgetNode node -> "node " + node.id();
      case Command.RecordElection election ->
          "the election in " + TermFormat.format(election.term());
      default -> command.toString();
    };
  }
}
