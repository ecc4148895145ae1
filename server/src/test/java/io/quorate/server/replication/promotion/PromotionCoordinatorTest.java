package io.quorate.server.replication.promotion;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EffectiveReplicationMode;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the result that the caller of a promotion receives and the state that the cluster is left
 * in.
 */
@Timeout(60)
class PromotionCoordinatorTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Promotion RECOVERY = request(Promotion.Kind.RECOVER);

  @TempDir private Path directory;

  private static Error assertFails(ErrorCode code, String expected, Executable request) {
    Error error = assertThrows(RequestException.class, request).error();
    assertEquals(code, error.getCode(), error::toString);
    assertContains(expected, error.getMessage());
    return error;
  }

  private static void assertContains(String expected, String message) {
    assertTrue(message.contains(expected), message);
  }

  @Test
  void aSwitchoverFailsIfItsTargetDiesEvenIfAnotherMemberAcceptsWrites() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(1).onSeal = () -> members.get(2).up = false;
      Error error =
          assertFails(
              ErrorCode.ABANDONED,
              "n2 was not promoted: n2 is no longer responding",
              () -> members.get(3).promote("n2", false));
      assertContains(members.serving().getFirst() + " is now the primary", error.getMessage());
      assertFalse(members.isAnySealed());
    }
  }

  @Test
  @Timeout(value = 15, threadMode = SEPARATE_THREAD)
  void writesResumeSoonWhenTheTargetFreezesWhileThePrimaryIsSealed() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(1).onSeal = () -> members.get(2).frozen = true;
      assertAbandonedAsUnresponsive(members);
    }
  }

  @Test
  @Timeout(value = 15, threadMode = SEPARATE_THREAD)
  void writesResumeSoonWhenTheTargetFreezesAfterItHasBegunItsEpoch() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(2).freezesAfter = PromotionStepRequest::hasEnter;
      assertAbandonedAsUnresponsive(members);
    }
  }

  @Test
  void aRecoveryThatNeedsATemporaryPrimaryReturnsToConsensusMode() {
    try (var members = replacingVoter()) {
      assertEquals(3, members.get(1).coordinator.promote(RECOVERY).getEpoch());
      assertElected("consensus", members);
    }
  }

  /** The leader n1 has failed while it was removing n4. */
  @ParameterizedTest
  @CsvSource({"2, 'n1, n2, n3'", "4, 'n1, n2, n3, n4'"})
  void aRecoveryNamesItsVotersAndAnInterruptedRemoval(int newest, String voters) {
    try (var members = removingVoter()) {
      members.get(newest).end = new TermIndex(1, 11);
      String expected =
          ". Voters after the recovery: "
              + voters
              + ". Unreachable voters still count toward the majority, so start or remove n1"
              + ". Afterward, repeat the interrupted removal or demotion of n4";
      var coordinator = members.get(newest).coordinator;

      assertEquals(
          "The cluster continues from the log of n%d. No acknowledged writes will be lost%s"
              .formatted(newest, expected),
          coordinator
              .promote(new Promotion(Promotion.Kind.RECOVER, "", false, true, TIMEOUT))
              .getMessage());
      assertContains(expected, coordinator.promote(RECOVERY).getMessage());
      assertEquals(voters, voterNames(members.get(newest)));
    }
  }

  @Test
  void aRecoveryWithLossNamesOnlyTheReachableVoters() {
    try (var members = removingVoter()) {
      members.get(3).up = false;
      members.get(2).end = new TermIndex(1, 11);
      var coordinator = members.get(2).coordinator;
      String expected = ". Voters after the recovery: n2. Afterward";

      String plan =
          assertFails(ErrorCode.REFUSED, expected, () -> coordinator.promote(RECOVERY))
              .getMessage();
      assertContains("n2, n4 will continue without n1, n3", plan);
      assertContains(
          expected,
          coordinator
              .promote(new Promotion(Promotion.Kind.RECOVER, "", true, false, TIMEOUT))
              .getMessage());
      assertEquals("n2", voterNames(members.get(2)));
    }
  }

  private FakeMembers removingVoter() {
    var members = new FakeMembers(directory, 4, "semi-sync");
    for (int i = 1; i <= 4; i++) {
      members.get(i).beginRemovingVoter();
    }
    members.get(1).up = false;
    return members;
  }

  private static String voterNames(FakeMembers.Member member) {
    return String.join(
        ", ", member.group.voters().stream().map(PeerAddress::name).sorted().toList());
  }

  @Test
  void aRestartedPromotionThatNeedsATemporaryPrimaryReturnsToConsensusMode() {
    try (var members = replacingVoter()) {
      members.get(1).coordinator.resume("");
      assertElected("consensus", members);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anotherNodeCompletesAnInterruptedRecovery(boolean recovery) {
    try (var members = replacingVoter()) {
      interruptRecovery(members);
      members
          .get(2)
          .coordinator
          .promote(request(recovery ? Promotion.Kind.RECOVER : Promotion.Kind.ELECT));
      assertElected("consensus", members);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "async"})
  void anInterruptedRecoveryPreventsSwitchoversAndModeChanges(String mode) {
    try (var members = replacingVoter()) {
      interruptRecovery(members);
      var coordinator = members.get(2).coordinator;
      var change = SetReplicationModeRequest.newBuilder().setMode(mode).build();
      assertFails(
          ErrorCode.REFUSED,
          "quorate recover quorum",
          mode.isEmpty()
              ? () -> coordinator.promote(request(Promotion.Kind.REPLACE))
              : () -> coordinator.setMode(change, TIMEOUT));
      assertEquals(2, members.get(2).group.epoch());
    }
  }

  @Test
  void turningAutomaticFailoverOffMakesATemporaryPrimaryPermanent() {
    try (var members = replacingVoter()) {
      interruptRecovery(members);
      List<String> primary = members.serving();
      var coordinator = members.get(2).coordinator;
      coordinator.promote(request(Promotion.Kind.APPOINT));
      assertEquals(primary, members.serving());
      assertFails(ErrorCode.REFUSED, "has a fixed primary", () -> coordinator.promote(RECOVERY));
      coordinator.promote(request(Promotion.Kind.ELECT));
      assertElected("semi-sync", members);
    }
  }

  private static Promotion request(Promotion.Kind kind) {
    return new Promotion(kind, "", false, false, TIMEOUT);
  }

  private FakeMembers replacingVoter() {
    var members = new FakeMembers(directory, 4, "semi-sync");
    for (int i = 1; i <= 4; i++) {
      members.get(i).beginReplacingVoter();
    }
    members.get(1).end = new TermIndex(1, 11);
    return members;
  }

  /** Cuts the coordinator of a recovery off once all members follow the temporary primary. */
  private static void interruptRecovery(FakeMembers members) {
    members.dropsResponse = step -> !step.hasEnter() && !members.isAnySealed();
    assertThrows(RequestException.class, () -> members.get(1).coordinator.promote(RECOVERY));
    members.dropsResponse = _ -> false;
    assertEquals(2, members.get(2).group.epoch());
    assertFalse(members.get(2).group.isElected());
  }

  private static void assertElected(String mode, FakeMembers members) {
    assertTrue(members.get(1).group.isElected());
    assertEquals(mode, EffectiveReplicationMode.elected(members.get(1).group).name());
  }

  @Test
  void aBrieflyUnresponsiveTargetIsNotReportedAsRejecting() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(1).onSeal = () -> members.get(2).up = false;
      members.afterSeal =
          () -> {
            members.get(1).onSeal = () -> {};
            members.get(2).up = true;
          };
      assertFails(
          ErrorCode.ABANDONED,
          "n2 stopped responding during the promotion",
          () -> members.get(1).promote("n2", false));
    }
  }

  @Test
  void aMemberThatIsStillSealedDoesNotMakeACompletedPromotionStalled() {
    try (var members = new FakeMembers(directory, 4, "semi-sync")) {
      members.get(4).freezesAfter = PromotionStepRequest::hasSeal;
      members.get(2).promote("n2", false);
      members.get(2).up = false;
      members.get(4).frozen = false;
      assertTrue(members.isAnySealed());
      assertFails(
          ErrorCode.UNAVAILABLE,
          "the primary n2 has not",
          () -> members.get(3).coordinator.resume(""));
    }
  }

  @Test
  void aRestartedPromotionKeepsAPrimaryThatMissedOneQuery() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(3).directory.promise(new Ballot(2, "abandoned"));
      members.get(3).coordinator.resume("");
      assertEquals(3, members.get(3).group.epoch());
      assertEquals(List.of("n1"), members.serving());
    }
  }

  @Test
  void settingTheConfiguredModeRecordsItOnce() {
    try (var members = new FakeMembers(directory, 3, "sync")) {
      assertEquals(2, setSync(members).getEpoch());
      assertContains("already sync", setSync(members).getMessage());
    }
  }

  private static PromotionReply setSync(FakeMembers members) {
    return members
        .get(1)
        .coordinator
        .setMode(SetReplicationModeRequest.newBuilder().setMode("sync").build(), TIMEOUT);
  }

  private static void assertAbandonedAsUnresponsive(FakeMembers members) {
    assertFails(
        ErrorCode.ABANDONED,
        "n2 is no longer responding",
        () -> members.get(1).promote("n2", false));
    assertEquals(1, members.serving().size());
  }

  /**
   * A replica responds slowly if it has just started and is replaying its log on a busy machine.
   */
  @Test
  void waitsForASlowReplicaIfItIsNeeded() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(2).latency = Duration.ofSeconds(2);
      assertEquals("n2", members.get(1).promote("n2", false).getTo());

      members.get(2).up = false;
      members.get(3).latency = Duration.ofSeconds(2);
      assertEquals("n1", members.get(1).promote("n1", false).getTo());
    }
  }

  @Test
  void reportsAnUnknownOutcomeIfTheNewPrimarysResponseIsLost() {
    try (var members = new FakeMembers(directory, 3, "async")) {
      members.get(1).up = false;
      members.dropsResponse =
          request -> {
            if (request.hasEnter()) {
              members.get(2).up = false;
              members.get(1).up = true;
            }
            return request.hasEnter();
          };
      Error error =
          assertFails(ErrorCode.UNAVAILABLE, "epoch 2", () -> members.get(3).promote("n2", true));
      assertEquals(Outcome.UNKNOWN, error.getOutcome());
    }
  }

  @Test
  void explainsHowToRecoverIfThePrimaryIsLeftSealed() {
    try (var members = new FakeMembers(directory, 2, "async")) {
      var n1 = members.get(1);
      n1.onSeal = () -> members.get(2).up = false;
      String advice = "quorate failover --to n1 --accept-loss";
      Error error = assertFails(ErrorCode.UNAVAILABLE, advice, () -> n1.promote("n2", false));
      assertEquals(Outcome.UNKNOWN, error.getOutcome());
      assertContains("no reachable member is accepting writes", error.getMessage());
      assertEquals(List.of(), members.serving());
      assertFails(ErrorCode.REFUSED, advice, () -> n1.promote("n2", true));
      assertFails(ErrorCode.REFUSED, advice, () -> n1.promote("", true));
      assertTrue(n1.promote("n1", true).getDone());
      assertEquals(List.of("n1"), members.serving());
    }
  }

  @Test
  void sealsNoReplicaIfTheRequiredPrimaryCannotPersistTheBallot() throws IOException {
    try (var members = new FakeMembers(directory, 3, "async")) {
      Files.createDirectory(directory.resolve("n1/node.json.new"));
      var n2 = members.get(2);
      var error = assertThrows(RequestException.class, () -> n2.promote("n2", false)).error();
      assertFalse(members.isAnySealed());
      assertEquals(List.of("n1"), members.serving());
      assertEquals(ErrorCode.REFUSED, error.getCode());
      assertContains("n1 cannot persist the promotion ballot", error.getMessage());
    }
  }

  @Test
  void aQuorumOfReplicasReplacesAPrimaryThatCannotPersistTheBallot() throws IOException {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      Files.createDirectory(directory.resolve("n1/node.json.new"));
      assertEquals("n2", members.get(2).promote("n2", false).getTo());
    }
  }

  /**
   * Runs once with each replica as the lagging one, because the order of the random peer IDs
   * determines whose member list the promotion uses.
   */
  @Test
  void aReplicaThatLagsBehindARemovalDoesNotBringTheMemberBack() {
    for (int round = 0; round < 2; round++) {
      try (var members = new FakeMembers(directory.resolve("round" + round), 4, "semi-sync")) {
        var remaining = List.of(members.get(1), members.get(2), members.get(3));
        var replicas =
            remaining.stream()
                .skip(1)
                .sorted(Comparator.comparing(replica -> replica.address.id()))
                .toList();
        var lagging = replicas.get(round);
        var next = replicas.get(1 - round);
        for (var member : List.of(members.get(1), next)) {
          member.setMembers(member.group.groupId(), "semi-sync", remaining);
          member.end = new TermIndex(1, 12);
        }
        members.get(1).up = false;
        members.get(4).up = round == 1;
        lagging.promote(next.address.name(), false);
        assertEquals(
            List.of("n1", "n2", "n3"),
            next.group.peers().stream().map(GroupSpec.Member::name).sorted().toList());
      }
    }
  }

  @Test
  void reportsDowntimeDataLossAndALoweredWriteQuorum() {
    try (var members = new FakeMembers(directory.resolve("async"), 2, "async")) {
      assertContains(
          "Writes were unavailable for", members.get(1).promote("n2", false).getMessage());
      members.get(2).up = false;
      String message = members.get(1).promote("n1", true).getMessage();
      assertContains("Acknowledged writes may be lost", message);
      assertContains("not counting the write outage before the request", message);
      assertFalse(message.contains("at most"), message);
    }
    try (var members = new FakeMembers(directory.resolve("semi-sync"), 2, "semi-sync")) {
      members.get(1).up = false;
      assertContains(
          "Writes will wait for 1 member instead of 2 until n1 is back",
          members.get(2).promote("n2", false).getMessage());
    }
  }

  @Test
  void aDryRunReportsTheWriteQuorumWithoutAPrimaryThatFailsToHandOver() {
    try (var members = new FakeMembers(directory, 2, "semi-sync")) {
      var n1 = members.get(1);
      n1.end = new TermIndex(1, 11);
      n1.applied = new TermIndex(1, 10);
      String lowered = "will wait for 1 member instead of 2 until n1 is back";
      assertContains("If n1 fails to hand over its log, writes " + lowered, n1.plan("n2"));
      assertContains(lowered, n1.promote("n2", false).getMessage());
    }
  }

  @Test
  void aDryRunReportsTheWriteQuorumWithoutAMemberThatNeedsASnapshot() {
    try (var members = new FakeMembers(directory, 2, "semi-sync")) {
      var n1 = members.get(1);
      var n2 = members.get(2);
      n1.up = false;
      n2.promote("n2", false);
      n1.end = new TermIndex(1, 11);
      n1.up = true;
      n2.seal();
      n2.directory.promise(new Ballot(3, "interrupted"));
      n2.setWriteQuorum(2);
      String lowered = "Writes will wait for 1 member instead of 2 until n1 is back";
      assertContains(lowered, n2.plan("n2"));
      assertContains(lowered, n2.promote("n2", false).getMessage());
    }
  }

  @Test
  void rejectsAConcurrentPromotionThroughAnotherNode() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      var second = new CompletableFuture<PromotionReply>();
      members.afterSeal =
          () -> {
            members.afterSeal = () -> {};
            second.completeAsync(() -> members.get(3).promote("n3", false), Runnable::run);
          };
      assertEquals(2, members.get(2).promote("n2", false).getEpoch());
      assertEquals(List.of("n2"), members.serving());
      assertFalse(members.isAnySealed());
      var rejection = (RequestException) second.exceptionNow();
      assertEquals(ErrorCode.REFUSED, rejection.error().getCode());
      assertContains("another promotion is in progress", rejection.error().getMessage());
    }
  }

  @Test
  @Tag("integration") // slow
  void doesNotRetryATargetThatCannotPersistTheBallot() throws IOException {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      Files.createDirectory(directory.resolve("n2/node.json.new"));
      var n1 = members.get(1);
      assertFails(ErrorCode.ABANDONED, "n2 did not stop accepting", () -> n1.promote("n2", false));
      assertEquals(List.of("n1"), members.serving());
      assertEquals(3, n1.group.epoch());
    }
  }

  @Test
  void aWipedReplicaThatIsReplacedJustBeforeTheSealDoesNotComeBack() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      var n1 = members.get(1);
      var n2 = members.get(2);
      var wiped = members.get(3).address;
      members.get(3).up = false;
      var replacement =
          new PeerAddress("replacement", "replacement", wiped.grpc(), wiped.raft(), wiped.http());
      var others = n1.group.peers().stream().filter(peer -> !peer.id().equals(wiped.id())).toList();
      var replaced = n1.group.with(others).withLearner(replacement);
      n1.onSeal = () -> n1.group = replaced;

      assertEquals("n2", n1.promote("n2", false).getTo());
      assertEquals(
          List.of("replacement"),
          n2.group.peers().stream()
              .filter(peer -> peer.grpc().equals(wiped.grpc()))
              .map(GroupSpec.Member::id)
              .toList());
    }
  }

  /** The primary's last entry reaches no replica. It can have applied it in an earlier mode. */
  @ParameterizedTest
  @CsvSource({"10, false", "11, true"})
  void anEpochOmitsOnlyEntriesThatThePrimaryHasNotApplied(long applied, boolean kept) {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      var n1 = members.get(1);
      n1.onSeal =
          () -> {
            n1.onSeal = () -> {};
            n1.end = new TermIndex(1, 11);
            n1.applied = new TermIndex(1, applied);
          };
      assertEquals("n2", n1.promote("n2", false).getTo());
      var history = Objects.requireNonNull(members.get(2).group.history());
      assertEquals(kept, history.containsEntry(new TermIndex(1, 11)));
    }
  }

  @Test
  void nothingIsSealedForATargetThatDoesNotReceiveWhatAnotherReplicaHas() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      members.get(1).end = new TermIndex(1, 11);
      members.get(3).end = new TermIndex(1, 11);
      var request = new Promotion(Promotion.Kind.REPLACE, "n2", false, false, Duration.ZERO);
      assertFails(
          ErrorCode.REFUSED,
          "n2 has not received",
          () -> members.get(1).coordinator.promote(request));
      assertEquals(1, members.get(1).group.epoch());
      assertFalse(members.isAnySealed());
    }
  }

  @Test
  @Tag("integration") // slow
  void aPrimaryThatHangsWhileItIsSealedDoesNotBlockItsOwnReplacement() {
    try (var members = new FakeMembers(directory, 3, "semi-sync")) {
      var n1 = members.get(1);
      var disk = new CompletableFuture<Void>();
      n1.unfitReason = "its disk hangs";
      n1.onSeal = disk::join;
      var promotion =
          CompletableFuture.supplyAsync(() -> n1.promote("n2", false), Thread::startVirtualThread);
      try {
        await().atMost(Duration.ofSeconds(15)).until(() -> members.serving().contains("n2"));
      } finally {
        disk.complete(null);
        assertEquals("n2", promotion.join().getTo());
      }
    }
  }

  /** Any two of the three replicas have every acknowledged write. */
  @ParameterizedTest
  @CsvSource({"10, false, false", "11, false, true", "10, true, true"})
  void aFaultyReplicaStartsTheEpochOnlyIfItsEntriesAreNeeded(
      long applied, boolean anotherIsDown, boolean kept) {
    try (var members = new FakeMembers(directory, 4, "sync")) {
      List.of(1, 2, 3, 4).forEach(number -> members.get(number).setWriteQuorum(3));
      members.get(1).up = false;
      members.get(4).up = !anotherIsDown;
      var n2 = members.get(2);
      n2.unfitReason = "its disk is stalled";
      n2.end = new TermIndex(1, 11);
      n2.applied = new TermIndex(1, applied);
      var n3 = members.get(3);

      String plan = n3.plan("n3");
      assertEquals(kept, plan.contains("n2 has the newest log and must start the new epoch"), plan);
      assertEquals(!kept || anotherIsDown, plan.contains("2 members instead of 3"), plan);
      if (anotherIsDown) {
        // With the lowered write quorum, two members are too few for the switchover to n3.
        assertFails(ErrorCode.ABANDONED, "n2 is now the primary", () -> n3.promote("n3", false));
      } else {
        assertEquals("n3", n3.promote("n3", false).getTo());
      }
      var history = Objects.requireNonNull(n3.group.history());
      assertEquals(kept, history.containsEntry(new TermIndex(1, 11)));
    }
  }

  @Test
  void plansAndResultsSayWhetherDataMayBeLost() {
    try (var members = new FakeMembers(directory, 3, "async")) {
      var plan = new Promotion(Promotion.Kind.REPLACE, "", false, true, TIMEOUT);
      assertFalse(members.get(2).coordinator.promote(plan).getDataLossPossible());
      assertFalse(members.get(2).promote("n2", true).getDataLossPossible());

      members.get(2).up = false;
      assertTrue(members.get(3).coordinator.promote(plan).getDataLossPossible());
      assertTrue(members.get(3).promote("n3", true).getDataLossPossible());
    }
  }
}
