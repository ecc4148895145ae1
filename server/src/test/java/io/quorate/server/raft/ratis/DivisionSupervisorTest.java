package io.quorate.server.raft.ratis;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.Engine;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StorageFullException;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a, a follower in {a, b, c}. Time stands still unless a test moves it. */
class DivisionSupervisorTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").follow("b", 3);
  private final PlayedDivision division = new PlayedDivision();
  private final LocalState state = new LocalState(Runnable::run);
  private boolean hasSpace = true;
  private boolean takesWrites = true;
  private int declaredFull;
  private long nanos = -1_000_000_000_000L; // as nanoTime may
  private final DivisionSupervisor keeper =
      new DivisionSupervisor(
          raft,
          division,
          state,
          () -> hasSpace,
          () -> {
            declaredFull++;
            hasSpace = false;
          },
          () -> takesWrites,
          () -> nanos);

  /** Fails and stops as the test says; what it is told is recorded. */
  private static final class PlayedDivision implements DivisionLifecycle {
    final List<String> told = new ArrayList<>();
    Optional<String> trouble = Optional.empty();
    @Nullable Throwable applyFailure;
    boolean logIsFull;
    boolean starting;
    Optional<IOException> startFails = Optional.empty();
    boolean voteFails;
    private boolean stopped;

    @Override
    public Optional<String> trouble() {
      return stopped ? Optional.empty() : trouble;
    }

    @Override
    public boolean isStarting() {
      return starting;
    }

    @Override
    public boolean logIsFull() {
      return logIsFull;
    }

    @Override
    public @Nullable Throwable applyFailure() {
      return applyFailure;
    }

    @Override
    public boolean isStopped() {
      return stopped;
    }

    @Override
    public void stop() {
      told.add("stop");
      stopped = true;
    }

    @Override
    public void dropLog(long upTo) {
      told.add("drop log up to " + upTo);
    }

    @Override
    public void start() throws IOException {
      told.add("start");
      if (startFails.isPresent()) {
        throw startFails.get();
      }
      stopped = false;
    }

    @Override
    public void mendVote() throws IOException {
      if (voteFails) {
        told.add("vote");
        throw new IOException("read-only file system");
      }
    }

    /** What was told since the last question. */
    List<String> news() {
      List<String> news = List.copyOf(told);
      told.clear();
      return news;
    }
  }

  private void pass(long ms) {
    nanos += TimeUnit.MILLISECONDS.toNanos(ms);
  }

  /** Looks once, this long after the last look. */
  private List<String> lookAfter(long ms) throws IOException {
    pass(ms);
    keeper.look();
    return division.news();
  }

  @Test
  void aHealthyDivisionIsLeftAlone() throws IOException {
    assertEquals(List.of(), lookAfter(0));
    assertEquals(List.of(), lookAfter(60_000));
    assertEquals(Optional.empty(), keeper.waitingFor());
  }

  @Test
  void aRoleThatDoesNotFitForOverASecondIsRepairedByARestart() throws IOException {
    raft.members(List.of(peer("b"), peer("c")), List.of(peer("a")));
    assertEquals(List.of(), lookAfter(0), "a follower that is listed as a learner");
    assertEquals(List.of(), lookAfter(1_000));
    assertEquals(List.of("stop", "start"), lookAfter(1));
    assertEquals(Optional.empty(), keeper.waitingFor());
  }

  @Test
  void aRoleThatFitsAgainInTimeIsNoReason() throws IOException {
    raft.members(List.of(peer("b"), peer("c")), List.of(peer("a")));
    assertEquals(List.of(), lookAfter(0));
    raft.voters("a", "b", "c");
    assertEquals(List.of(), lookAfter(900));
    raft.members(List.of(peer("b"), peer("c")), List.of(peer("a")));
    assertEquals(List.of(), lookAfter(900));
    assertEquals(List.of(), lookAfter(900), "it began anew");
    assertEquals(List.of("stop", "start"), lookAfter(200));
  }

  @Test
  void aStateThatFoundNoRoomIsTakenOutBeforeAnEntryFails() throws IOException {
    state.full("no space");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(Optional.of("disk_full"), keeper.waitingFor());
    assertEquals(1, declaredFull);
    state.closed();
    hasSpace = true;
    assertEquals(List.of("start"), lookAfter(200));
    assertEquals(List.of(), lookAfter(100));
  }

  @Test
  void aLearnerThatWasPromotedIsRestarted() throws IOException {
    raft.become(new Leadership(Role.LEARNER, 3, "b", false));
    assertEquals(List.of(), lookAfter(0));
    assertEquals(List.of("stop", "start"), lookAfter(1_001));
  }

  @Test
  void noRoleIsStaleDuringAJointConfiguration() throws IOException {
    raft.become(new Leadership(Role.LEARNER, 3, "b", false));
    raft.joint(Set.of("a", "b"), Set.of("b", "c"));
    assertEquals(List.of(), lookAfter(0));
    assertEquals(List.of(), lookAfter(5_000));
  }

  @Test
  void aNodeThatWaitsAlthoughItIsCountedInIsRestarted() throws IOException {
    raft.become(new Leadership(Role.NONE, 3, "", false));
    assertEquals(List.of(), lookAfter(0));
    assertEquals(List.of(), lookAfter(2_000), "it is not starting, so it may be closing");
    division.starting = true;
    assertEquals(List.of(), lookAfter(0));
    assertEquals(List.of("stop", "start"), lookAfter(1_001));
  }

  @Test
  void aDivisionOnAFullDiskComesBackWhenThereIsRoom() throws IOException {
    division.trouble = Optional.of("the log cannot be written");
    division.logIsFull = true;
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(Optional.of("disk_full"), keeper.waitingFor());
    assertEquals(1, declaredFull);
    assertEquals(List.of(), lookAfter(60_000), "full for as long as it takes");
    division.trouble = Optional.empty();
    hasSpace = true;
    assertEquals(List.of("start"), lookAfter(0), "at once");
    assertEquals(Optional.empty(), keeper.waitingFor());
  }

  /** But for its end, which tells a log from a lost one. */
  @Test
  void whatTheBallastWasNotEnoughForIsTakenFromTheLog(@TempDir Path folder) throws IOException {
    try (var engine = Engine.open(folder, StoreOptions.SMALL)) {
      engine.advance(1, 7);
      engine.flush();
      state.opened(engine);
      state.full("no space");
      assertEquals(List.of("stop"), lookAfter(0));
      assertEquals(List.of("drop log up to 6"), lookAfter(0));
      assertEquals(List.of(), lookAfter(60_000));
      hasSpace = true;
      assertEquals(List.of("start"), lookAfter(0));
    }
  }

  @Test
  void aStateThatCouldNotBeWrittenForWantOfSpaceIsADiskFull() throws IOException {
    division.trouble = Optional.of("the division is CLOSED");
    division.applyFailure =
        new IllegalStateException(new StorageFullException("no space", new IOException()));
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(Optional.of("disk_full"), keeper.waitingFor());
  }

  @Test
  void anyTroubleWhileTheDiskIsFullIsTakenForThat() throws IOException {
    hasSpace = false;
    division.trouble = Optional.of("the log is closed");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(Optional.of("disk_full"), keeper.waitingFor());
  }

  @Test
  void aDivisionThatKeepsFailingIsRestartedLaterAndLater() throws IOException {
    division.trouble = Optional.of("the division is EXCEPTION");
    for (long wait : List.of(200L, 400L, 800L, 1_600L, 3_000L, 3_000L)) {
      assertEquals(List.of("stop"), lookAfter(0));
      assertEquals(Optional.of("the division is EXCEPTION"), keeper.waitingFor());
      assertEquals(List.of(), lookAfter(wait - 1), "before " + wait + " ms");
      assertEquals(List.of("start"), lookAfter(1), "after " + wait + " ms");
    }
  }

  @Test
  void aDivisionThatWasWellInBetweenIsRestartedQuicklyAgain() throws IOException {
    division.trouble = Optional.of("the log is closed");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(List.of("start"), lookAfter(200));
    division.trouble = Optional.empty();
    assertEquals(List.of(), lookAfter(100));
    division.trouble = Optional.of("the log is closed");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(List.of("start"), lookAfter(200));
  }

  @Test
  void aRestartThatFailsIsTriedAgainLaterAndLater() throws IOException {
    division.trouble = Optional.of("the log is closed");
    assertEquals(List.of("stop"), lookAfter(0));
    division.startFails = Optional.of(new IOException(new IOException("read-only")));
    for (long wait : List.of(200L, 400L, 800L, 1_600L, 3_000L, 3_000L)) {
      assertEquals(List.of(), lookAfter(wait - 1));
      assertEquals(List.of("start"), lookAfter(1));
      assertEquals(Optional.of("the division cannot be started: read-only"), keeper.waitingFor());
    }
    division.startFails = Optional.empty();
    assertEquals(List.of("start"), lookAfter(3_000));
    assertEquals(Optional.empty(), keeper.waitingFor());
  }

  @Test
  void aDamagedStateIsNotOpenedAgainAndAgain() throws IOException {
    division.trouble = Optional.of("the log is closed");
    assertEquals(List.of("stop"), lookAfter(0));
    division.startFails = Optional.of(new IOException(new CorruptStateException("damaged")));
    assertEquals(List.of("start"), lookAfter(200));
    assertEquals(List.of(), lookAfter(60_000));
    assertTrue(String.valueOf(state.haltedBecause()).startsWith("damaged. "));
    assertEquals(List.of(), lookAfter(60_000));
    assertEquals(Optional.empty(), keeper.hopelessBecause());
  }

  @Test
  void aVoteThatCannotBeWrittenIsTriedAgainLaterAndLater() throws IOException {
    division.voteFails = true;
    for (long wait : List.of(0L, 200L, 400L, 800L, 1_600L, 3_000L, 3_000L)) {
      assertEquals(List.of(), wait == 0 ? List.of() : lookAfter(wait - 1));
      assertEquals(List.of("vote"), lookAfter(1));
    }
    division.voteFails = false;
    assertEquals(List.of(), lookAfter(3_000));
    division.voteFails = true;
    assertEquals(List.of("vote"), lookAfter(1));
  }

  @Test
  void onlyANewProcessHelpsWhenTheDivisionDoesNotComeBackOnAGoodDisk() throws IOException {
    division.trouble = Optional.of("the log is closed");
    division.startFails = Optional.of(new IOException("already locked"));
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(List.of("start"), lookAfter(60_000));
    assertEquals(Optional.empty(), keeper.hopelessBecause());
    pass(1);
    assertTrue(keeper.hopelessBecause().orElseThrow().endsWith("already locked"));

    takesWrites = false;
    assertEquals(Optional.empty(), keeper.hopelessBecause(), "a new process would not start");
    lookAfter(60_000);
    takesWrites = true;
    assertEquals(Optional.empty(), keeper.hopelessBecause(), "it has had no chance yet");
    assertEquals(List.of("start"), lookAfter(60_001));
    assertTrue(keeper.hopelessBecause().isPresent());
    division.startFails = Optional.empty();
    assertEquals(List.of("start"), lookAfter(3_000));
    assertEquals(Optional.empty(), keeper.hopelessBecause());
  }

  @Test
  void whileTheDiskTakesNoWritesNothingIsDoneThatWouldWaitForIt() throws IOException {
    division.trouble = Optional.of("the log cannot be written");
    takesWrites = false;
    assertEquals(List.of(), lookAfter(60_000));
    takesWrites = true;
    assertEquals(List.of("stop"), lookAfter(0));
    takesWrites = false;
    assertEquals(List.of(), lookAfter(60_000));
    takesWrites = true;
    assertEquals(List.of("start"), lookAfter(0));
  }

  @Test
  void aDamagedStateHaltsTheNodeForGood() throws IOException {
    division.trouble = Optional.of("the division is CLOSED");
    division.applyFailure =
        new IllegalStateException(new CorruptStateException("000012.sst is damaged"));
    assertEquals(List.of("stop"), lookAfter(0));
    String reason = String.valueOf(state.haltedBecause());
    assertTrue(
        reason.startsWith("000012.sst is damaged. ") && reason.endsWith(DivisionSupervisor.RESYNC),
        reason);
    assertEquals(List.of(), lookAfter(60_000));
  }

  @Test
  void aHaltedNodeTakesNoPart() throws IOException {
    state.halt("a read found damage");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(Optional.of("the node has halted"), keeper.waitingFor());
    assertEquals(List.of(), lookAfter(60_000));
  }

  @Test
  void aNodeThatWasRemovedStopsAndStaysStopped() throws IOException {
    raft.voters("b", "c");
    division.trouble = Optional.of("the division is CLOSED");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(Optional.of("removed"), keeper.waitingFor());
    assertEquals(List.of(), lookAfter(60_000));
  }

  @Test
  void aNodeThatLeavesByAJointConfigurationIsNotRemovedYet() throws IOException {
    raft.joint(Set.of("b", "c"), Set.of("a", "b", "c"));
    division.trouble = Optional.of("the division is CLOSED");
    assertEquals(List.of("stop"), lookAfter(0));
    assertEquals(List.of("start"), lookAfter(200));
  }
}
