package io.quorate.server.ratis;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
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

/**
 * Tests the supervisor of the Ratis division (the local Raft member) on node "a", a follower in the
 * group {a, b, c}. The clock advances only when a test advances it.
 */
class RaftMemberSupervisorTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").follow("b", 3);
  private final FakeDivision division = new FakeDivision();
  private final LocalState state = new LocalState(Runnable::run);
  private boolean hasSpace = true;
  private boolean diskAcceptsWrites = true;
  private int declaredFull;
  // The fake clock starts below zero, because System.nanoTime() may be negative.
  private long nanos = -1_000_000_000_000L;
  private final RaftMemberSupervisor supervisor =
      new RaftMemberSupervisor(
          raft,
          division,
          state,
          () -> hasSpace,
          () -> {
            declaredFull++;
            hasSpace = false;
          },
          () -> diskAcceptsWrites,
          () -> nanos);

  /**
   * A fake Ratis division (the local Raft member) that fails as the test specifies and records the
   * calls it receives.
   */
  private static final class FakeDivision implements RaftMemberLifecycle {
    final List<String> calls = new ArrayList<>();
    Optional<String> failureReason = Optional.empty();
    @Nullable Throwable applyFailure;
    boolean logIsFull;
    boolean starting;
    Optional<IOException> startFailure = Optional.empty();
    boolean voteFails;
    boolean downloaded;
    private boolean stopped;

    @Override
    public Optional<String> failureReason() {
      return stopped ? Optional.empty() : failureReason;
    }

    @Override
    public boolean hasDownloadedSnapshot() {
      return downloaded;
    }

    @Override
    public void installSnapshot() {
      calls.add("install");
      downloaded = false;
      throw new CorruptStateException("the download is damaged");
    }

    @Override
    public void runSelfCheck() {}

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
      calls.add("stop");
      stopped = true;
    }

    @Override
    public void deleteLogSegments(long upTo) {
      calls.add("drop log up to " + upTo);
    }

    @Override
    public void start() throws IOException {
      calls.add("start");
      if (startFailure.isPresent()) {
        throw startFailure.get();
      }
      stopped = false;
    }

    @Override
    public void repairVoteFile() throws IOException {
      if (voteFails) {
        calls.add("vote");
        throw new IOException("read-only file system");
      }
    }

    /** Returns and clears the calls recorded so far. */
    List<String> drainCalls() {
      List<String> drained = List.copyOf(calls);
      calls.clear();
      return drained;
    }
  }

  private void advanceClock(long ms) {
    nanos += TimeUnit.MILLISECONDS.toNanos(ms);
  }

  /**
   * Advances the clock, runs one supervisor poll, and returns the calls that the supervisor made on
   * the fake Raft member.
   */
  private List<String> pollAfter(long ms) throws IOException {
    advanceClock(ms);
    supervisor.poll();
    return division.drainCalls();
  }

  @Test
  void leavesAHealthyDivisionAlone() throws IOException {
    assertEquals(List.of(), pollAfter(0));
    assertEquals(List.of(), pollAfter(60_000));
    assertEquals(Optional.empty(), supervisor.stopReason());
  }

  @Test
  void restartsADivisionWhoseRoleIsStaleForOverASecond() throws IOException {
    raft.members(List.of(peer("b"), peer("c")), List.of(peer("a")));
    assertEquals(List.of(), pollAfter(0), "a follower that is listed as a learner");
    assertEquals(List.of(), pollAfter(1_000));
    assertEquals(List.of("stop", "start"), pollAfter(1));
    assertEquals(Optional.empty(), supervisor.stopReason());
  }

  @Test
  void doesNotHaltForADamagedSnapshot() throws IOException {
    division.downloaded = true;
    assertEquals(List.of("stop", "install", "start"), pollAfter(0));
    assertEquals(List.of(), pollAfter(0));
    assertEquals(Optional.empty(), supervisor.stopReason());
  }

  @Test
  void toleratesABrieflyStaleRole() throws IOException {
    raft.members(List.of(peer("b"), peer("c")), List.of(peer("a")));
    assertEquals(List.of(), pollAfter(0));
    raft.voters("a", "b", "c");
    assertEquals(List.of(), pollAfter(900));
    raft.members(List.of(peer("b"), peer("c")), List.of(peer("a")));
    assertEquals(List.of(), pollAfter(900));
    assertEquals(List.of(), pollAfter(900), "the grace period has restarted");
    assertEquals(List.of("stop", "start"), pollAfter(200));
  }

  @Test
  void stopsTheDivisionWhenTheStateReportsAFullDisk() throws IOException {
    state.markDiskFull("no space");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(Optional.of("disk_full"), supervisor.stopReason());
    assertEquals(1, declaredFull);
    state.onClosed();
    hasSpace = true;
    assertEquals(List.of("start"), pollAfter(200));
    assertEquals(List.of(), pollAfter(100));
  }

  @Test
  void restartsAPromotedLearner() throws IOException {
    raft.become(new Leadership(Role.LEARNER, 3, "b", false));
    assertEquals(List.of(), pollAfter(0));
    assertEquals(List.of("stop", "start"), pollAfter(1_001));
  }

  @Test
  void ignoresTheRoleDuringAJointConfiguration() throws IOException {
    raft.become(new Leadership(Role.LEARNER, 3, "b", false));
    raft.joint(Set.of("a", "b"), Set.of("b", "c"));
    assertEquals(List.of(), pollAfter(0));
    assertEquals(List.of(), pollAfter(5_000));
  }

  @Test
  void restartsAMemberThatIsStuckStarting() throws IOException {
    raft.become(new Leadership(Role.NONE, 3, "", false));
    assertEquals(List.of(), pollAfter(0));
    assertEquals(List.of(), pollAfter(2_000), "a division that is not starting may be closing");
    division.starting = true;
    assertEquals(List.of(), pollAfter(0));
    assertEquals(List.of("stop", "start"), pollAfter(1_001));
  }

  @Test
  void restartsAfterAFullDiskWhenSpaceIsAvailable() throws IOException {
    division.failureReason = Optional.of("the log cannot be written");
    division.logIsFull = true;
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(Optional.of("disk_full"), supervisor.stopReason());
    assertEquals(1, declaredFull);
    assertEquals(List.of(), pollAfter(60_000), "no restart while the disk is full");
    division.failureReason = Optional.empty();
    hasSpace = true;
    assertEquals(List.of("start"), pollAfter(0), "restarts immediately");
    assertEquals(Optional.empty(), supervisor.stopReason());
  }

  /**
   * If deleting the ballast (a file that reserves disk space) does not free enough space, log
   * segments are deleted. The last durable entry is kept, because an empty log would look like a
   * lost log.
   */
  @Test
  void deletesLogSegmentsWhenTheBallastIsNotEnough(@TempDir Path directory) throws IOException {
    try (var engine = Engine.open(directory, StoreOptions.SMALL)) {
      engine.advance(1, 7);
      engine.flush();
      state.onOpened(engine);
      state.markDiskFull("no space");
      assertEquals(List.of("stop"), pollAfter(0));
      assertEquals(List.of("drop log up to 6"), pollAfter(0));
      assertEquals(List.of(), pollAfter(60_000));
      hasSpace = true;
      assertEquals(List.of("start"), pollAfter(0));
    }
  }

  @Test
  void treatsAStorageFullApplyFailureAsDiskFull() throws IOException {
    division.failureReason = Optional.of("the division is CLOSED");
    division.applyFailure =
        new IllegalStateException(new StorageFullException("no space", new IOException()));
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(Optional.of("disk_full"), supervisor.stopReason());
  }

  @Test
  void treatsAnyFailureOnAFullDiskAsDiskFull() throws IOException {
    hasSpace = false;
    division.failureReason = Optional.of("the log is closed");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(Optional.of("disk_full"), supervisor.stopReason());
  }

  @Test
  void backsOffWhenTheDivisionKeepsFailing() throws IOException {
    division.failureReason = Optional.of("the division is EXCEPTION");
    for (long wait : List.of(200L, 400L, 800L, 1_600L, 3_000L, 3_000L)) {
      assertEquals(List.of("stop"), pollAfter(0));
      assertEquals(Optional.of("the division is EXCEPTION"), supervisor.stopReason());
      assertEquals(List.of(), pollAfter(wait - 1), "before " + wait + " ms");
      assertEquals(List.of("start"), pollAfter(1), "after " + wait + " ms");
    }
  }

  @Test
  void resetsTheBackoffAfterAHealthyPeriod() throws IOException {
    division.failureReason = Optional.of("the log is closed");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(List.of("start"), pollAfter(200));
    division.failureReason = Optional.empty();
    assertEquals(List.of(), pollAfter(100));
    division.failureReason = Optional.of("the log is closed");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(List.of("start"), pollAfter(200));
  }

  @Test
  void retriesAFailedStartWithBackoff() throws IOException {
    division.failureReason = Optional.of("the log is closed");
    assertEquals(List.of("stop"), pollAfter(0));
    division.startFailure = Optional.of(new IOException(new IOException("read-only")));
    for (long wait : List.of(200L, 400L, 800L, 1_600L, 3_000L, 3_000L)) {
      assertEquals(List.of(), pollAfter(wait - 1));
      assertEquals(List.of("start"), pollAfter(1));
      assertEquals(
          Optional.of("the division cannot be started: read-only"), supervisor.stopReason());
    }
    division.startFailure = Optional.empty();
    assertEquals(List.of("start"), pollAfter(3_000));
    assertEquals(Optional.empty(), supervisor.stopReason());
  }

  @Test
  void doesNotRetryOpeningACorruptState() throws IOException {
    division.failureReason = Optional.of("the log is closed");
    assertEquals(List.of("stop"), pollAfter(0));
    division.startFailure = Optional.of(new IOException(new CorruptStateException("damaged")));
    assertEquals(List.of("start"), pollAfter(200));
    assertEquals(List.of(), pollAfter(60_000));
    assertTrue(String.valueOf(state.haltReason()).startsWith("damaged. "));
    assertEquals(List.of(), pollAfter(60_000));
    assertEquals(Optional.empty(), supervisor.unrecoverableReason());
  }

  @Test
  void retriesAFailedVoteWriteWithBackoff() throws IOException {
    division.voteFails = true;
    for (long wait : List.of(0L, 200L, 400L, 800L, 1_600L, 3_000L, 3_000L)) {
      assertEquals(List.of(), wait == 0 ? List.of() : pollAfter(wait - 1));
      assertEquals(List.of("vote"), pollAfter(1));
    }
    division.voteFails = false;
    assertEquals(List.of(), pollAfter(3_000));
    division.voteFails = true;
    assertEquals(List.of("vote"), pollAfter(1));
  }

  @Test
  void reportsUnrecoverableWhenStartsKeepFailingOnAHealthyDisk() throws IOException {
    division.failureReason = Optional.of("the log is closed");
    division.startFailure = Optional.of(new IOException("already locked"));
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(List.of("start"), pollAfter(60_000));
    assertEquals(Optional.empty(), supervisor.unrecoverableReason());
    advanceClock(1);
    assertTrue(supervisor.unrecoverableReason().orElseThrow().endsWith("already locked"));

    diskAcceptsWrites = false;
    assertEquals(
        Optional.empty(),
        supervisor.unrecoverableReason(),
        "a process restart cannot fix a stalled disk");
    pollAfter(60_000);
    diskAcceptsWrites = true;
    assertEquals(
        Optional.empty(),
        supervisor.unrecoverableReason(),
        "the recovery timeout restarts when the disk recovers");
    assertEquals(List.of("start"), pollAfter(60_001));
    assertTrue(supervisor.unrecoverableReason().isPresent());
    division.startFailure = Optional.empty();
    assertEquals(List.of("start"), pollAfter(3_000));
    assertEquals(Optional.empty(), supervisor.unrecoverableReason());
  }

  @Test
  void takesNoActionWhileTheDiskIsStalled() throws IOException {
    division.failureReason = Optional.of("the log cannot be written");
    diskAcceptsWrites = false;
    assertEquals(List.of(), pollAfter(60_000));
    diskAcceptsWrites = true;
    assertEquals(List.of("stop"), pollAfter(0));
    diskAcceptsWrites = false;
    assertEquals(List.of(), pollAfter(60_000));
    diskAcceptsWrites = true;
    assertEquals(List.of("start"), pollAfter(0));
  }

  @Test
  void haltsTheNodeOnCorruptState() throws IOException {
    division.failureReason = Optional.of("the division is CLOSED");
    division.applyFailure =
        new IllegalStateException(new CorruptStateException("000012.sst is damaged"));
    assertEquals(List.of("stop"), pollAfter(0));
    String reason = String.valueOf(state.haltReason());
    assertTrue(
        reason.startsWith("000012.sst is damaged. ")
            && reason.endsWith(RaftMemberSupervisor.RESYNC_ADVICE),
        reason);
    assertEquals(List.of(), pollAfter(60_000));
  }

  @Test
  void haltsTheNodeIfTheSameEntryFailsAgainAfterARestart() throws IOException {
    for (long applied : List.of(5, 6, 6)) {
      assertEquals(null, state.haltReason());
      pollAfter(60_000);
      state.applied(new TermIndex(1, applied));
      division.failureReason = Optional.of("an entry could not be applied");
      division.applyFailure = new IllegalStateException("entry 7", new NullPointerException());
      assertEquals(List.of("stop"), pollAfter(0));
      division.failureReason = Optional.empty();
    }
    assertTrue(String.valueOf(state.haltReason()).matches(".*no node can apply.*entry 7"));
    assertEquals(List.of(), pollAfter(60_000));
  }

  @Test
  void stopsTheDivisionOfAHaltedNode() throws IOException {
    state.halt("a read found damage");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(Optional.of("the node has halted"), supervisor.stopReason());
    assertEquals(List.of(), pollAfter(60_000));
  }

  @Test
  void doesNotRestartARemovedNode() throws IOException {
    raft.voters("b", "c");
    division.failureReason = Optional.of("the division is CLOSED");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(Optional.of("removed"), supervisor.stopReason());
    assertEquals(List.of(), pollAfter(60_000));
  }

  @Test
  void restartsALeavingNodeDuringAJointConfiguration() throws IOException {
    raft.joint(Set.of("b", "c"), Set.of("a", "b", "c"));
    division.failureReason = Optional.of("the division is CLOSED");
    assertEquals(List.of("stop"), pollAfter(0));
    assertEquals(List.of("start"), pollAfter(200));
  }
}
