package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Results;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.TestResults;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.raft.AutoFailoverCommitPolicy;
import io.quorate.server.raft.CommitPolicySelector;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.EffectiveReplicationMode;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.security.Authorizer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the replies to writes when no other member ever acknowledges an entry. */
class WriteConcernWaiterTest {
  private static final Concern ALL = concern(Concern.Kind.ALL, 0, false);
  private static final List<Concern> UNMET =
      List.of(
          ALL,
          concern(Concern.Kind.MEMBERS, 3, false),
          concern(Concern.Kind.ALL, 0, true),
          concern(Concern.Kind.MAJORITY, 0, true));

  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").becomeLeader(1);
  private final Set<String> joining = new HashSet<>();
  private final Ticker ticker = new Ticker();
  private final Proposer proposer = TestProposers.start(group, ticker, () -> 1, System::nanoTime);
  private final WriteService service =
      new WriteService(
          group,
          proposer,
          new WriteConcernWaiter(group, new ReplicationTracker(Runnable::run), joining::contains),
          (requests, call, answering) ->
              List.of(CompletableFuture.failedFuture(new AssertionError())),
          _ -> false,
          new WriteValidator(1 << 20),
          new WriteReplyBuilder(FakeGroup.GROUP, "n1", _ -> 0),
          Optional::empty,
          _ -> false,
          Authorizer.DISABLED,
          ProcessResources.unshared().requests());

  @Test
  void aWitnessDoesNotCountTowardWriteConcerns() {
    var tracker = new ReplicationTracker(Runnable::run);
    tracker.onFollowerAdded(1, "b");
    tracker.onFollowerAdded(1, "c");
    var concerns = new WriteConcernWaiter(group, tracker, joining::contains, "c"::equals);
    assertThrows(
        RequestException.class, () -> concerns.check(concern(Concern.Kind.MEMBERS, 3, false)));
    long index = 0;
    for (Concern concern :
        List.of(
            concern(Concern.Kind.ALL, 0, true),
            concern(Concern.Kind.MAJORITY, 0, true),
            concern(Concern.Kind.MEMBERS, 2, true))) {
      index++;
      tracker.onApplied("c", index);
      var met = concerns.await(concern, index, Deadline.after(Duration.ofMinutes(1)));
      assertFalse(met.isDone(), concern::toString);
      tracker.onApplied("b", index);
      assertTrue(met.isDone(), concern::toString);
    }
  }

  @Test
  void raisingAConcernToAMajorityKeepsWaitingForTheApply() {
    var concerns =
        new WriteConcernWaiter(group, new ReplicationTracker(Runnable::run), joining::contains);
    for (Concern.Kind kind : List.of(Concern.Kind.DEFAULT, Concern.Kind.LOCAL)) {
      assertEquals(
          concern(Concern.Kind.MAJORITY, 0, true),
          concerns.atLeastMajority(concern(kind, 0, true)));
    }
  }

  @AfterEach
  void close() {
    proposer.close();
    ticker.close();
  }

  private static Concern concern(Concern.Kind kind, int members, boolean applied) {
    return Concern.newBuilder().setKind(kind).setMembers(members).setApplied(applied).build();
  }

  private CompletableFuture<WriteReply> write(
      OperationResult result, Concern concern, Duration timeout) {
    group.proposals =
        entry ->
            CompletableFuture.completedFuture(
                new CommittedEntry(
                    new TermIndex(1, 7), List.of(new AppliedCommand(result, 7, false)), 0));
    var put = Put.newBuilder().setKey(ByteString.copyFromUtf8("lock"));
    var request =
        WriteRequest.newBuilder()
            .setOperation(Operation.newBuilder().setPut(put))
            .setConcern(concern)
            .build();
    return service
        .writeAll(List.of(request), RequestContext.internal(timeout), Runnable::run)
        .getFirst();
  }

  @Test
  void aRejectedWriteDoesNotWaitForItsConcern() throws Exception {
    for (OperationResult rejection :
        List.of(
            TestResults.rejected(ErrorCode.PRECONDITION_FAILED, "exists", 3, 3),
            Results.rejected(ErrorCode.ABANDONED, "resolved"),
            TestResults.transaction(false, List.of()),
            TestResults.transaction(false, List.of(TestResults.get(null))))) {
      for (Concern concern : UNMET) {
        WriteReply reply =
            write(rejection, concern, Duration.ofMinutes(5)).get(1, TimeUnit.MINUTES);
        assertEquals(rejection, reply.getResult(), concern::toString);
        assertEquals(7, reply.getToken().getIndex());
      }
    }
  }

  @Test
  void noWriteWaitsForAMemberThatIsJoining() throws Exception {
    group.membership = new Membership(Set.of("a"), Set.of(), Set.of("d"), List.of());
    joining.add("d");
    var done = TestResults.put(4, 2, null);
    assertEquals(
        7, write(done, ALL, Duration.ofMinutes(5)).get(1, TimeUnit.MINUTES).getToken().getIndex());
    joining.clear();
    assertThrows(ExecutionException.class, () -> write(done, ALL, Duration.ofMillis(10)).get());
  }

  @Test
  void aRejectedWriteThatMissesTheDefaultConcernIsNotReportedAsApplied() {
    var raft = new FakeReplicator("a").voters("a", "b", "c").lead(1).caughtUp("b", "c");
    raft.origin =
        new GroupSpec("group", 1, List.of(), null, new EffectiveReplicationMode("sync", 2));
    var peers = new AutoFailoverCommitPolicy.Peers(_ -> false, _ -> true, _ -> true, _ -> true);
    group.commitPolicy =
        new CommitPolicySelector(raft, FakeReplicator.config(Map.of()), peers).get();
    var rejection = TestResults.rejected(ErrorCode.PRECONDITION_FAILED, "exists", 3, 3);

    var failed =
        assertThrows(ExecutionException.class, write(rejection, ALL, Duration.ofSeconds(1))::get);

    Error error = assertInstanceOf(RequestException.class, failed.getCause()).error();
    assertEquals(Outcome.UNKNOWN, error.getOutcome(), error::toString);
  }

  @Test
  void aWriteConcernErrorIncludesTheWriteResult() {
    for (OperationResult done :
        List.of(
            TestResults.put(4, 2, null),
            TestResults.transaction(false, List.of(TestResults.put(1, 7, null))))) {
      var failed =
          assertThrows(
              ExecutionException.class, () -> write(done, ALL, Duration.ofSeconds(1)).get());
      Error error = assertInstanceOf(RequestException.class, failed.getCause()).error();
      assertEquals(ErrorCode.CONCERN_NOT_MET, error.getCode());
      assertEquals(Outcome.APPLIED, error.getOutcome());
      assertEquals(done, error.getWrite().getResult());
      assertEquals(7, error.getWrite().getToken().getIndex());
      assertEquals(error.getAcknowledgedByList(), error.getWrite().getAcknowledgedByList());
      assertTrue(error.getMessage().contains("required 3"), error::getMessage);
    }
  }

  @Test
  void anUnmetMajorityReportsTheSizeOfAMajority() {
    var concerns = new WriteConcernWaiter(group, new ReplicationTracker(Runnable::run), _ -> false);
    var met =
        concerns.await(
            concern(Concern.Kind.MAJORITY, 0, true), 7, Deadline.after(Duration.ofMillis(1)));
    var failed = assertThrows(ExecutionException.class, met::get);
    Error error = assertInstanceOf(RequestException.class, failed.getCause()).error();
    assertEquals(2, error.getRequiredMembers());
  }
}
