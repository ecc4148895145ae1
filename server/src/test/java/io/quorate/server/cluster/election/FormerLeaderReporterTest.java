package io.quorate.server.cluster.election;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.stall.Stall;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** a led term 5 of {a, b, c}. */
class FormerLeaderReporterTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").lead(5);
  private final FakeElectionSignals signals = new FakeElectionSignals().wins(5, "a");
  private final List<String> sent = new ArrayList<>();
  private FormerLeader last = FormerLeader.getDefaultInstance();
  private boolean recovered = true;
  private boolean heard = true;
  private long nanos = 1;
  private final FakeRegistry registry = new FakeRegistry(raft);
  private final ElectionRecorder elections =
      new ElectionRecorder(
          raft,
          registry,
          command -> CompletableFuture.failedFuture(RequestException.unavailable("cut off")),
          signals,
          new LeadershipIntents(),
          (former, term) -> FailureReport.NONE,
          InstantSource.system(),
          Thread::startVirtualThread);
  private final FormerLeaderReporter report =
      new FormerLeaderReporter(
          raft,
          signals,
          elections,
          () -> recovered,
          (leader, word) -> {
            sent.add(leader);
            last = word;
            return heard
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(RequestException.unavailable("not yet"));
          },
          () -> nanos);

  private int look(int times) {
    for (int i = 0; i < times; i++) {
      report.look();
    }
    return sent.size();
  }

  @Test
  void aLeaderThatWasReplacedTellsTheNextOneOnceWhatAiledIt() {
    assertEquals(0, look(3), "it leads");
    signals.ailment = Optional.of(new Stall("gc", "stood still"));
    signals.unknownEntries = 2;
    raft.follow("", 6);
    assertEquals(0, look(3), "nobody leads");
    raft.follow("c", 6);
    assertEquals(1, look(5));
    assertEquals(List.of("c"), sent);
    assertEquals(
        FormerLeader.newBuilder()
            .setNodeId("a")
            .setTerm(5)
            .setKind("gc")
            .setCause("stood still")
            .setUnknownEntries(2)
            .addLed(TermLeader.newBuilder().setTerm(5).setNodeId("a"))
            .build(),
        last);
  }

  @Test
  void itTellsWhoeverLeadsUntilItIsHeard() {
    heard = false;
    raft.follow("c", 6);
    assertEquals(2, look(2));
    raft.follow("b", 7);
    heard = true;
    assertEquals(3, look(4));
    assertEquals(List.of("c", "c", "b"), sent);
  }

  @Test
  void itTellsOfEachTermThatItLed() {
    raft.follow("c", 6);
    assertEquals(1, look(1));
    signals.wins(7, "a");
    raft.lead(7);
    assertEquals(1, look(2));
    raft.follow("b", 8);
    assertEquals(2, look(3));
    assertEquals(7, last.getTerm());
  }

  @Test
  void itTellsOnlyWhenItIsWellAgainAndNotForEver() {
    recovered = false;
    raft.follow("c", 6);
    assertEquals(0, look(3));
    recovered = true;
    heard = false;
    assertEquals(2, look(2));
    nanos += Duration.ofMinutes(6).toNanos();
    assertEquals(2, look(3));
  }

  @Test
  void itHandsOverTheElectionsThatItCouldNotRecord() {
    elections.start();
    await().until(() -> !elections.unrecorded().isEmpty());
    raft.follow("c", 6);
    assertEquals(1, look(3));
    assertEquals(5, last.getUnrecorded(0).getTerm());
    assertEquals(List.of(), elections.unrecorded());
  }

  @Test
  void aNodeThatNeverLedSaysNothing() {
    signals.won = new FakeElectionSignals().won;
    raft.follow("c", 6);
    assertEquals(0, look(3));
  }
}
