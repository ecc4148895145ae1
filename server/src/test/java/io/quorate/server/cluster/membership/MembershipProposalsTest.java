package io.quorate.server.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MembershipProposalsTest {
  private static final Command REGISTER = FakeRegistry.entry(FakeReplicator.peer("b"), "learner");
  private static final Command FORGET = new Command.ForgetNode("b", true);

  private final List<Command> proposed = new ArrayList<>();
  private final List<CompletableFuture<AppliedCommand>> results = new ArrayList<>();
  private boolean lacksReplicas = true;
  private long term = 1;
  private final CommandProposer proposals =
      new MembershipProposals(this::record, () -> lacksReplicas, () -> term, Runnable::run);

  private CompletableFuture<AppliedCommand> record(Command command) {
    proposed.add(command);
    results.add(new CompletableFuture<>());
    return results.getLast();
  }

  private void timeOut(int attempt, Outcome outcome) {
    results.get(attempt).completeExceptionally(RequestException.timeout(outcome, "timed out"));
  }

  @Test
  void theCallerWaitsOnlyWhileThePrimaryHasItsReplicas() {
    assertTrue(proposals.propose(FORGET).isDone());
    lacksReplicas = false;
    assertFalse(proposals.propose(FORGET).isDone());
  }

  @Test
  void anImmediateFailureReachesTheCaller() {
    CommandProposer rejecting =
        _ -> CompletableFuture.failedFuture(RequestException.notLeader("", "no"));
    var failing = new MembershipProposals(rejecting, () -> true, () -> 1, Runnable::run);
    assertTrue(failing.propose(FORGET).isCompletedExceptionally());
  }

  @Test
  void aCommandIsRetriedOnlyIfItWasNotApplied() {
    var _ = proposals.propose(FORGET);
    timeOut(0, Outcome.NOT_APPLIED);
    assertEquals(List.of(FORGET, FORGET), proposed);
    timeOut(1, Outcome.UNKNOWN);
    assertEquals(2, proposed.size());
  }

  @Test
  void aRetryNeverOvertakesALaterCommandForTheSameNodeOrOutlivesTheTerm() {
    var _ = proposals.propose(REGISTER);
    var _ = proposals.propose(FORGET);
    timeOut(0, Outcome.NOT_APPLIED);
    term++;
    timeOut(1, Outcome.NOT_APPLIED);
    assertEquals(List.of(REGISTER, FORGET), proposed);
  }
}
