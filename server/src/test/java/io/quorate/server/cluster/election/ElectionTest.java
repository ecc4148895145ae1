package io.quorate.server.cluster.election;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ClusterCodec;
import io.quorate.command.Command.RecordElection;
import io.quorate.command.ElectionDetails;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.proto.v1.Election;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.failover.ProbeResult;
import io.quorate.server.raft.LeaderContacts.Contact;
import io.quorate.server.raft.LeaderHistory.WonElection;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the election records written by b, the new leader of {a, b, c}, after a was the leader in
 * term 5.
 */
class ElectionTest {
  private static final RecordElection EARLIER =
      new RecordElection(1, 5, "", "a", "bootstrap", "", -1, -1, -1, ElectionDetails.NONE);

  private final FakeReplicator raft = new FakeReplicator("b").voters("a", "b", "c").follow("a", 5);
  private final FakeRegistry registry = new FakeRegistry(raft).with(EARLIER);
  private final StepDownAnnouncements intents = new StepDownAnnouncements();
  private final FakeElectionSignals signals = new FakeElectionSignals().withLeader(5, "a");
  private volatile LeaderFailureReport failureReport = LeaderFailureReport.NONE;

  private static LeadershipIntent intent(String from, long term, String trigger) {
    return LeadershipIntent.newBuilder()
        .setNodeId(from)
        .setTerm(term)
        .setTrigger(trigger)
        .setTarget("b")
        .setRequestedBy("alice")
        .setReason("a write hangs")
        .build();
  }

  private ElectionRecorder recorder() {
    return new ElectionRecorder(
        raft,
        registry,
        registry,
        signals,
        intents,
        (former, term) -> failureReport,
        InstantSource.fixed(Instant.ofEpochMilli(7777)),
        Thread::startVirtualThread);
  }

  /**
   * Makes node b the leader in the given term, and returns the record that b adds to the election
   * history.
   */
  private RecordElection recordOf(long term) {
    int before = registry.elections(10).size();
    signals.withWonElection(term, "b");
    recorder().start();
    raft.lead(term);
    await().until(() -> registry.elections(10).size() > before);
    await().until(() -> registry.elections(1).getFirst().term() == term);
    return registry.elections(1).getFirst();
  }

  private static void setProbeResults(ElectionTest test, ProbeResult a, ProbeResult b) {
    test.failureReport = new LeaderFailureReport(Map.of("b", a, "c", b), 2, List.of());
  }

  @Test
  void recordsATimeoutWithDurationsIfThereAreNoProbeResults() {
    failureReport = new LeaderFailureReport(Map.of(), 2, List.of());
    assertEquals(
        new RecordElection(
            7777,
            6,
            "a",
            "b",
            "timeout",
            "no heartbeat from a for 310 ms",
            310,
            20,
            370,
            new ElectionDetails("unknown", 2, 4, -1, false)),
        recordOf(6));
  }

  @Test
  void anOutageBeginsWhenTheLeaderLostItsMajority() {
    assertEquals(List.of(910L, 20L, 970L), timing(contact(5, 1000, false), contact(5, 400, true)));
  }

  @Test
  void anOutageDoesNotBeginWhileOnlyTheWinnerIsCutOff() {
    assertEquals(
        List.of(0L, 10L, 50L),
        timing(contact(5, 1000, false), contact(5, 1320, false), contact(4, 100, true)));
  }

  @Test
  void aHeartbeatThatAnotherVoterReceivedLateDoesNotShortenTheDetection() {
    assertEquals(310, timing(contact(5, 1000, false), contact(5, 1060, false)).getFirst());
  }

  private static Contact contact(long term, long ms, boolean ownTerm) {
    return new Contact(term, ms * 1_000_000, ownTerm);
  }

  private List<Long> timing(Contact... contacts) {
    failureReport = new LeaderFailureReport(Map.of(), 2, List.of(contacts));
    RecordElection record = recordOf(6);
    return List.of(record.detectedMs(), record.electedMs(), record.unavailableMs());
  }

  @Test
  void recordsAProcessExitReportedByAnyVoter() {
    setProbeResults(this, ProbeResult.UNREACHABLE, ProbeResult.EXITED);
    RecordElection record = recordOf(6);
    assertEquals("process_exit", record.trigger());
    assertEquals("process_exit", record.details().kind());
    assertEquals(
        "the process of a exited: 1 of 3 voters reported that its connections closed and new ones"
            + " were refused",
        record.cause());
  }

  @Test
  void recordsAPauseIfTheProcessAcceptsConnectionsWithoutResponding() {
    setProbeResults(this, ProbeResult.UNRESPONSIVE, ProbeResult.UNRESPONSIVE);
    RecordElection record = recordOf(6);
    assertEquals("timeout", record.trigger());
    assertEquals("pause", record.details().kind());
    assertTrue(
        record.cause().contains("2 of 3 voters reported that it accepts connections"),
        record.cause());
  }

  @Test
  void recordsLostConnectivityIfTheProcessIsUnreachable() {
    setProbeResults(this, ProbeResult.UNREACHABLE, ProbeResult.UNREACHABLE);
    RecordElection record = recordOf(6);
    assertEquals("timeout", record.trigger());
    assertEquals("connection_lost", record.details().kind());
  }

  @Test
  void recordsAnUnknownCauseIfTheProcessResponds() {
    setProbeResults(this, ProbeResult.ALIVE, ProbeResult.ALIVE);
    assertEquals("unknown", recordOf(6).details().kind());
  }

  @Test
  void announcedChangeNamesItsReasonAndRequester() {
    for (String trigger : List.of("transfer", "step_down", "drain", "stop", "remove", "demote")) {
      ElectionCause cause =
          ElectionCause.of(
              new ElectionCause.Context(
                  "b",
                  false,
                  signals.leaderBefore(6),
                  Optional.of(intent("a", 5, trigger)),
                  -1,
                  new LeaderFailureReport(Map.of("b", ProbeResult.EXITED), 2, List.of()),
                  Optional.empty(),
                  raft.membership()));
      assertEquals(trigger, cause.trigger());
      assertEquals("requested", cause.kind());
      assertTrue(cause.cause().startsWith("a "), cause.cause());
      if (!trigger.equals("stop")) {
        assertTrue(cause.cause().contains("requested by alice"), cause.cause());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {-200, 4})
  void measuresATransferFromItsAnnouncementRatherThanFromTheLastHeartbeat(long heartbeatMs) {
    intents.add(intent("a", 5, "step_down"));
    long announced = intents.stoppedServingNanos(5).orElseThrow();
    long ms = 1_000_000;
    signals.won =
        new WonElection(
            6,
            signals.leaderBefore(6),
            announced + heartbeatMs * ms,
            announced + 5 * ms,
            announced + 25 * ms,
            announced + 30 * ms,
            0);
    recorder().start();
    raft.lead(6);
    await().until(() -> registry.elections(10).size() == 2);
    RecordElection record = registry.elections(1).getFirst();
    assertEquals(List.of(5L, 30L), List.of(record.detectedMs(), record.unavailableMs()));
  }

  @Test
  void recordsATransferThatReelectsTheSameLeader() {
    signals.withLeader(5, "b");
    intents.add(intent("b", 5, "transfer").toBuilder().setTarget("c").build());
    RecordElection record = recordOf(7);
    assertEquals("transfer", record.trigger());
    assertEquals(
        "b transferred leadership to c, requested by alice, but was then re-elected",
        record.cause());
  }

  @Test
  void recordsAResignationCausedByADiskStall() {
    intents.add(intent("a", 5, "disk_stalled"));
    RecordElection record = recordOf(6);
    assertEquals("disk_stalled", record.trigger());
    assertEquals("disk_stall", record.details().kind());
    assertEquals("the disk of a stalled: a write hangs", record.cause());
  }

  @Test
  void ignoresAnAnnouncementFromAnEarlierTerm() {
    intents.add(intent("a", 5, "drain"));
    signals.withLeader(6, "c").withLeader(7, "a");
    registry.with(
        new RecordElection(1, 7, "c", "a", "transfer", "", -1, -1, -1, ElectionDetails.NONE));
    setProbeResults(this, ProbeResult.EXITED, ProbeResult.EXITED);
    assertEquals("process_exit", recordOf(8).trigger());
  }

  @Test
  void ignoresAWithdrawnAnnouncement() {
    intents.add(intent("a", 5, "transfer"));
    intents.add(intent("a", 5, ""));
    setProbeResults(this, ProbeResult.EXITED, ProbeResult.EXITED);
    assertEquals("process_exit", recordOf(6).trigger());
  }

  @Test
  void ignoresAnAnnouncementFromTheNewTerm() {
    intents.add(intent("a", 6, "transfer"));
    assertEquals(Optional.empty(), intents.announcementBefore(5, 6));
    intents.add(intent("a", 5, "stop"));
    assertEquals("stop", intents.announcementBefore(5, 6).orElseThrow().getTrigger());
    assertEquals(
        "stop",
        intents.announcementBefore(4, 6).orElseThrow().getTrigger(),
        "the leader of term 5 was not observed");
  }

  @Test
  void recordsTheFirstElectionAsBootstrap() {
    FakeRegistry fresh = new FakeRegistry(raft);
    FakeElectionSignals noLeaders = new FakeElectionSignals();
    new ElectionRecorder(
            raft,
            fresh,
            fresh,
            noLeaders,
            intents,
            (former, term) -> LeaderFailureReport.NONE,
            InstantSource.system(),
            Runnable::run)
        .start();
    raft.lead(1);
    RecordElection record = fresh.elections(1).getFirst();
    assertEquals("bootstrap", record.trigger());
    assertEquals("bootstrap", record.details().kind());
    assertEquals(
        List.of(-1L, -1L, -1L),
        List.of(record.detectedMs(), record.electedMs(), record.unavailableMs()));
    assertEquals("", record.from());
  }

  @Test
  void recordsARestartIfNoPreviousLeaderIsKnown() {
    ElectionCause cause =
        ElectionCause.of(
            new ElectionCause.Context(
                "b",
                false,
                signals.leaderBefore(1),
                Optional.empty(),
                -1,
                LeaderFailureReport.NONE,
                Optional.empty(),
                raft.membership()));
    assertEquals("restart", cause.trigger());
  }

  @Test
  void reelectedLeaderRecordsItsOwnStall() {
    signals.withLeader(5, "b");
    signals.stall = Optional.of(new Stall("pause", "was paused for 900 ms"));
    RecordElection record = recordOf(6);
    assertEquals("lost_quorum", record.trigger());
    assertEquals("pause", record.details().kind());
    assertEquals("b was paused for 900 ms, lost leadership, and was re-elected", record.cause());
  }

  @Test
  void aLeaderThatWasReplacedInBetweenIsNotReelected() {
    signals.withLeader(5, "b").withLeader(6, "c");
    recordOf(7);
    await().until(() -> registry.elections(10).size() == 3);
    String cause = registry.elections(2).getLast().cause();
    assertFalse(cause.contains("re-elected"), cause);
  }

  @Test
  void aReelectionIsCorrectedOnceALeaderInBetweenIsKnown() {
    signals.withLeader(5, "b");
    RecordElection corrected = ElectionHistoryCorrections.withPreviousLeader(recordOf(7), "c");
    assertFalse(corrected.cause().contains("re-elected"), corrected.cause());
    assertEquals("unknown", corrected.trigger());
  }

  @Test
  void recordsAPredecessorThatFailedBeforeItWasReady() {
    signals.withLeader(6, "c");
    intents.add(intent("a", 5, "transfer"));
    setProbeResults(this, ProbeResult.EXITED, ProbeResult.EXITED);
    RecordElection own = recordOf(8);
    assertEquals("c", own.from());
    assertEquals("process_exit", own.trigger());
    await().until(() -> registry.elections(10).size() == 3);
    List<RecordElection> all = registry.elections(10);
    assertEquals(List.of(8L, 6L, 5L), all.stream().map(RecordElection::term).toList());
    RecordElection missed = all.get(1);
    assertEquals("a", missed.from());
    assertEquals("c", missed.to());
    assertEquals("transfer", missed.trigger());
    assertTrue(missed.cause().contains("c lost leadership before"), missed.cause());
    assertEquals(-1, missed.unavailableMs());
  }

  @Test
  void recordsAPredecessorKnownOnlyToAnotherVoter() {
    signals.withWonElection(8, "b");
    var recorder =
        new ElectionRecorder(
            raft,
            registry,
            registry,
            signals,
            intents,
            (former, term) -> {
              signals.withLeader(6, "c");
              return new LeaderFailureReport(
                  former.leader().equals("c") ? Map.of("a", ProbeResult.EXITED) : Map.of(),
                  2,
                  List.of());
            },
            InstantSource.fixed(Instant.ofEpochMilli(7777)),
            Thread::startVirtualThread);
    recorder.start();
    raft.lead(8);
    await().until(() -> registry.elections(10).size() == 3);
    RecordElection own = registry.elections(1).getFirst();
    assertEquals("c", own.from());
    assertEquals("process_exit", own.trigger());
  }

  @Test
  void backfillsASkippedTermAndCorrectsTheNextRecord() {
    signals.withLeader(6, "c");
    registry.with(
        new RecordElection(1, 7, "a", "a", "timeout", "no", -1, -1, -1, ElectionDetails.NONE));
    signals.withLeader(7, "a");
    recordOf(8);
    await()
        .untilAsserted(() ->
            assertEquals(
                List.of("8 a b", "7 c a", "6 a c", "5  a"),
                registry.elections(10).stream().map(ElectionTest::brief).toList()));
  }

  @Test
  void recordsLeadersReportedByAFormerLeader() {
    signals.withWonElection(9, "b");
    registry.with(
        new RecordElection(1, 8, "c", "a", "timeout", "no", -1, -1, 9, ElectionDetails.NONE));
    raft.become(new Leadership(Role.LEADER, 9, "b", true));
    FormerLeader.Builder report = FormerLeader.newBuilder().setNodeId("a").setTerm(8);
    for (int term = 5; term <= 8; term++) {
      report.addTermLeaders(
          TermLeader.newBuilder().setTerm(term).setNodeId(term % 2 == 0 ? "a" : "c"));
    }
    assertThrows(CompletionException.class, () -> recorder().amend(report.build()).join());
    assertEquals(
        List.of("8 c a", "7 a c", "6 a a", "5  a"),
        registry.elections(10).stream().map(ElectionTest::brief).toList());
    assertEquals(1, registry.elections(2).getLast().wallMs(), "no later than the next one");
  }

  private static String brief(RecordElection election) {
    return "%d %s %s".formatted(election.term(), election.from(), election.to());
  }

  @Test
  void passesUncommittedRecordsWithTimingsToTheNextLeader() {
    signals.withWonElection(6, "b");
    var cutOff =
        new ElectionRecorder(
            raft,
            registry,
            command -> CompletableFuture.failedFuture(RequestException.unavailable("no quorum")),
            signals,
            intents,
            (former, term) -> failureReport,
            InstantSource.fixed(Instant.ofEpochMilli(7777)),
            Thread::startVirtualThread);
    cutOff.start();
    raft.lead(6);
    await().until(() -> !cutOff.unrecorded().isEmpty());
    raft.follow("a", 7);
    List<RecordElection> kept = cutOff.unrecorded();
    assertEquals(370, kept.getFirst().unavailableMs());

    var next = recorder();
    raft.become(new Leadership(Role.LEADER, 7, "b", true));
    registry.with(
        new RecordElection(1, 7, "a", "a", "timeout", "no", -1, -1, 9, ElectionDetails.NONE));
    next.amend(
            FormerLeader.newBuilder()
                .setNodeId("b")
                .setTerm(6)
                .addUnrecorded(ClusterCodec.encode(kept.getFirst()))
                .build())
        .join();
    assertEquals(
        List.of("7 b a", "6 a b", "5  a"),
        registry.elections(10).stream().map(ElectionTest::brief).toList());
    assertEquals(370, registry.elections(2).getLast().unavailableMs());
  }

  @Test
  void eachTermIsRecordedOnceAndListedNewestFirst() {
    ElectionRecorder recorder = recorder();
    recorder.start();
    assertEquals(1, registry.elections(10).size(), "a follower records nothing");
    raft.become(new Leadership(Role.LEADER, 6, "b", false));
    raft.lead(6);
    raft.lead(6);
    await().until(() -> registry.elections(10).size() == 2);
    signals.withLeader(6, "b").withLeader(7, "a");
    registry.with(
        new RecordElection(1, 7, "b", "a", "transfer", "", -1, -1, -1, ElectionDetails.NONE));
    intents.add(intent("a", 7, "stop"));
    raft.lead(8);
    await().until(() -> registry.elections(10).size() == 4);
    List<Election> listed = recorder.elections(0).getElectionsList();
    assertEquals(List.of(8L, 7L, 6L, 5L), listed.stream().map(Election::getTerm).toList());
    assertEquals(
        List.of("stop", "transfer", "unknown", "bootstrap"),
        listed.stream().map(Election::getTrigger).toList());
    assertEquals(7777, listed.getFirst().getTimeMs());
    assertEquals("requested", listed.getFirst().getKind());
    assertEquals(-1, listed.getFirst().getUnknownEntries());
    assertEquals(1, recorder.elections(1).getElectionsCount());
  }

  @Test
  void usesAnAnnouncementThatArrivesSlightlyLate() {
    recorder().start();
    raft.lead(6);
    intents.add(intent("a", 5, "transfer"));
    await().until(() -> registry.elections(10).size() == 2);
    assertEquals("transfer", registry.elections(1).getFirst().trigger());
  }

  @Test
  void stopsRetryingAfterLosingLeadership() {
    List<Thread> threads = new CopyOnWriteArrayList<>();
    ElectionRecorder recorder =
        new ElectionRecorder(
            raft,
            registry,
            command -> CompletableFuture.failedFuture(RequestException.unavailable("no quorum")),
            signals,
            intents,
            (former, term) -> LeaderFailureReport.NONE,
            InstantSource.fixed(Instant.ofEpochMilli(7777)),
            task -> threads.add(Thread.startVirtualThread(task)));
    recorder.start();
    raft.lead(6);
    assertTrue(threads.stream().anyMatch(Thread::isAlive));
    raft.follow("c", 7);
    await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    assertEquals(1, registry.elections(10).size());
  }

  // ---- Reports from the former leader ----

  private static FormerLeader former(String node, long term, String kind) {
    return FormerLeader.newBuilder()
        .setNodeId(node)
        .setTerm(term)
        .setKind(kind)
        .setCause("was paused for 2034 ms")
        .setUnknownEntries(3)
        .build();
  }

  @Test
  void formerLeadersDiagnosisOverridesTheVotersObservations() {
    setProbeResults(this, ProbeResult.UNREACHABLE, ProbeResult.UNREACHABLE);
    RecordElection before = recordOf(6);
    recorder().amend(former("a", 5, "pause")).join();
    RecordElection amended = registry.elections(1).getFirst();
    assertEquals(
        "a was paused for 2034 ms, as it reported itself (" + before.cause() + ")",
        amended.cause());
    assertEquals(new ElectionDetails("pause", 2, 4, 3, true), amended.details());
    assertEquals(before.term(), amended.term());
    assertEquals(before.detectedMs(), amended.detectedMs());
    recorder().amend(former("a", 5, "pause")).join();
    assertEquals(2, registry.log.size(), "a repeated report is ignored");
  }

  @Test
  void reportFromTheFormerLeaderDisprovesAProcessExit() {
    setProbeResults(this, ProbeResult.EXITED, ProbeResult.EXITED);
    RecordElection before = recordOf(6);
    recorder().amend(former("a", 5, "")).join();
    RecordElection amended = registry.elections(1).getFirst();
    assertEquals(
        "a kept running, but connections to its gRPC port were refused, so the other voters assumed"
            + " that it had exited ("
            + before.cause()
            + ")",
        amended.cause());
    assertEquals("process_exit", amended.trigger());
    assertEquals(new ElectionDetails("connection_lost", 2, 4, 3, true), amended.details());
  }

  @Test
  void queriesVotersWhileWaitingForAnAnnouncement() {
    List<Runnable> tasks = new CopyOnWriteArrayList<>();
    var recorder =
        new ElectionRecorder(
            raft,
            registry,
            registry,
            signals,
            intents,
            (former, term) -> failureReport,
            InstantSource.fixed(Instant.ofEpochMilli(7777)),
            tasks::add);
    recorder.start();
    raft.lead(6);
    Thread.startVirtualThread(tasks.getFirst());
    // Wait for two tasks: one queries the voters, and the other waits for the previous leader's
    // step-down announcement.
    await().until(() -> tasks.size() == 2);
    intents.add(intent("a", 5, "transfer"));
    tasks.getLast().run();
    await().until(() -> registry.elections(10).size() == 2);
    assertEquals("transfer", registry.elections(1).getFirst().trigger());
  }

  @Test
  void reportAfterARequestedTransferOnlyAddsUnknownEntries() {
    intents.add(intent("a", 5, "transfer"));
    RecordElection before = recordOf(6);
    recorder().amend(former("a", 5, "pause")).join();
    RecordElection amended = registry.elections(1).getFirst();
    assertEquals(before.cause(), amended.cause());
    assertEquals("requested", amended.details().kind());
    assertEquals(3, amended.details().unknownEntries());
  }

  @Test
  void rejectsAnEarlyReportAndIgnoresOneFromAnotherNode() {
    raft.lead(6);
    CompletionException early =
        assertThrows(
            CompletionException.class, () -> recorder().amend(former("a", 5, "pause")).join());
    RequestException cause = assertInstanceOf(RequestException.class, early.getCause());
    assertEquals(ErrorCode.UNAVAILABLE, cause.error().getCode());
    raft.follow("a", 5);
    recordOf(8);
    recorder().amend(former("c", 5, "pause")).join();
    assertEquals(2, registry.elections(10).size());
  }

  @Test
  void theListWaitsForTheRecordOfTheCurrentTerm() {
    ElectionRecorder recorder = recorder();
    recorder.start();
    raft.lead(6);
    assertEquals(6, recorder.elections(1).getElections(0).getTerm());
  }

  @Test
  void aMissedElectionIsNotDatedAfterTheCurrentOne() {
    var clock = new AtomicLong(1000);
    var tasks = new ArrayDeque<Runnable>();
    var recorder =
        new ElectionRecorder(
            raft,
            registry,
            registry,
            signals,
            intents,
            (former, term) -> failureReport,
            () -> Instant.ofEpochMilli(clock.get()),
            tasks::add);
    recorder.start();
    signals.withLeader(6, "c");
    raft.lead(7);
    clock.set(2000);
    // The former leader's report arrives before the election of term 7 is recorded.
    var _ = recorder.amend(FormerLeader.newBuilder().setNodeId("a").setTerm(5).build());
    tasks.removeLast().run();
    RecordElection missed = registry.elections(1).getFirst();
    assertEquals(6, missed.term());
    assertEquals(1000, missed.wallMs());
  }
}
