package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StateReplacedException;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import io.quorate.store.UnreadableRecordException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects and recovers a Ratis division (the local Raft member) that Ratis has closed or left in
 * the wrong role. Ratis itself neither reports nor repairs these conditions. The supervisor runs on
 * its own thread and handles these cases:
 *
 * <ul>
 *   <li>The disk is full: the division is stopped immediately so that another node can become the
 *       leader. It is restarted in the same process once space is available.
 *   <li>The local state is corrupt: the node halts, reports the file, and serves no requests.
 *   <li>An entry fails twice although the storage works: the node halts until it is restarted.
 *   <li>The role does not match the configuration, or the division closed for any other reason: the
 *       division is restarted.
 *   <li>The node was removed from the configuration: the division is stopped and the removal is
 *       reported.
 *   <li>A full sync has downloaded its snapshot: the division is stopped, the snapshot is
 *       installed, and the division is started again.
 *   <li>A start failed: it is retried with exponential backoff.
 *   <li>An election was aborted because the vote could not be persisted: the vote is rewritten, and
 *       the node starts another election.
 *   <li>The node is fenced, for example because its disk hangs: nothing is done, because every
 *       action would block.
 * </ul>
 */
public final class RaftMemberSupervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMemberSupervisor.class);

  /** The advice that is appended to error messages about corrupt or inconsistent local state. */
  public static final String RESYNC_ADVICE =
      "This node has stopped serving requests. To replace its data with the leader's, run: quorate"
          + " node resync NODE";

  /** The {@link #stopReason} while the snapshot of a full sync is being installed. */
  public static final String FULL_SYNC = "this node is installing the snapshot of a full sync";

  /** The time between checks for the failures that Ratis does not report. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private static final Duration RECOVERY_INTERVAL = Duration.ofMillis(100);
  private static final long STALE_ROLE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long RECOVERY_TIMEOUT_NANOS = Duration.ofSeconds(60).toNanos();

  private final Consensus replicator;
  private final RaftMemberLifecycle division;
  private final LocalState state;
  private final BooleanSupplier hasSpace;
  private final Runnable declareFull;
  private final BooleanSupplier diskAcceptsWrites;
  private final LongSupplier nanoTime;
  private @Nullable BackgroundTask supervision;

  // The time since which the local Raft member's role has disagreed with the Raft configuration.
  // Accessed only by the supervisor thread.
  private OptionalLong staleSince = OptionalLong.empty();
  private final RetryBackoff restartBackoff = new RetryBackoff();
  private final RetryBackoff voteBackoff = new RetryBackoff();

  /**
   * The index up to which log segments may be deleted if the disk is still full after the ballast
   * file (reserved space) has been deleted. -1 means that no segment may be deleted.
   */
  private long deletableLogIndex = -1;

  /** The position before the last entry that failed for a reason other than storage. */
  private @Nullable TermIndex failedAfter;

  private volatile @Nullable String stopReason;

  /**
   * The time at which the supervisor began trying to restart the local Raft member on a healthy
   * disk, or null if the member is running.
   */
  private volatile @Nullable Long recoveringSince;

  /**
   * Creates the supervisor and starts its thread.
   *
   * @param hasSpace whether the disk has free space again
   * @param declareFull the action that releases the space reserved for the node's own metadata;
   *     afterward {@code hasSpace} returns false until space is available
   */
  public RaftMemberSupervisor(
      RatisGroup replicator, LocalState state, BooleanSupplier hasSpace, Runnable declareFull) {
    this(
        replicator,
        replicator.division(),
        state,
        hasSpace,
        declareFull,
        () -> replicator.fenceReason().isEmpty(),
        System::nanoTime);
    var task = new BackgroundTask("quorate-division-supervisor", this::supervise);
    supervision = task;
    task.every(POLL_INTERVAL);
    replicator.onLeadershipChange(task::wake);
    state.onChange(() -> {
      if (state.haltReason() != null || state.diskFullReason().isPresent()) {
        task.wake();
      }
    });
  }

  /** Creates a supervisor without a background thread. The caller must invoke {@link #poll}. */
  RaftMemberSupervisor(
      Consensus replicator,
      RaftMemberLifecycle division,
      LocalState state,
      BooleanSupplier hasSpace,
      Runnable declareFull,
      BooleanSupplier diskAcceptsWrites,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.division = division;
    this.state = state;
    this.hasSpace = hasSpace;
    this.declareFull = declareFull;
    this.diskAcceptsWrites = diskAcceptsWrites;
    this.nanoTime = nanoTime;
  }

  /** Returns why the local Raft member is stopped, or empty if it is running. */
  public Optional<String> stopReason() {
    return Optional.ofNullable(stopReason);
  }

  /**
   * Returns why the process should be restarted, or empty if there is no need. A restart is needed
   * when the local Raft member has been down for a minute although the disk accepts writes and has
   * free space. Thread-safe, and does not block even if an attempt to restart the member hangs.
   */
  public Optional<String> unrecoverableReason() {
    Long since = recoveringSince;
    return since != null
            && nanoTime.getAsLong() - since > RECOVERY_TIMEOUT_NANOS
            && diskAcceptsWrites.getAsBoolean()
            && hasSpace.getAsBoolean()
        ? Optional.of("the local Raft member cannot be restarted: " + stopReason)
        : Optional.empty();
  }

  private void supervise() throws IOException {
    try {
      poll();
    } finally {
      // A member without a leader may be a candidate whose vote could not be persisted.
      if (supervision != null
          && (stopReason != null
              || staleSince.isPresent()
              || replicator.leadership().leader().isEmpty())) {
        supervision.wakeIn(RECOVERY_INTERVAL);
      }
    }
  }

  /** Checks the local Raft member once and takes any recovery action that is needed. */
  void poll() throws IOException {
    if (!diskAcceptsWrites.getAsBoolean()) {
      if (recoveringSince != null) {
        recoveringSince = nanoTime.getAsLong();
      }
      return;
    }
    if (!hasSpace.getAsBoolean() && recoveringSince != null) {
      recoveringSince = nanoTime.getAsLong();
    }
    if (state.haltReason() != null) {
      // Do not ask for a process restart, because it would not help a node that has halted.
      recoveringSince = null;
      if (!division.isStopped()) {
        stop("the node has halted");
      }
      return;
    }
    if (division.isStopped()) {
      if (deletableLogIndex >= 0) {
        // While the local Raft member is stopped, it cannot apply deletes, so the only way to free
        // disk space is to delete log segments.
        division.deleteLogSegments(deletableLogIndex);
        deletableLogIndex = -1;
      }
      if (stopReason != null && mayRestart()) {
        start();
      }
      return;
    }
    Optional<String> problem = division.failureReason().or(state::diskFullReason);
    if (problem.isPresent()) {
      handleFailure(problem.get());
    } else if (division.hasDownloadedSnapshot()) {
      finishFullSync();
    } else {
      division.runSelfCheck();
      repairVoteFile();
      checkRole();
    }
  }

  private void finishFullSync() throws IOException {
    stop(FULL_SYNC);
    try {
      // A start would install the snapshot too, but a large one could exceed its time limit.
      division.installSnapshot();
    } catch (IOException | StorageException e) {
      LOG.warn("the snapshot cannot be installed, will retry: {}", e.toString());
    }
    start();
  }

  private void repairVoteFile() {
    long now = nanoTime.getAsLong();
    if (voteBackoff.hasElapsed(now)) {
      try {
        division.repairVoteFile();
        voteBackoff.reset();
      } catch (IOException e) {
        LOG.warn(
            "cannot persist the term and vote, so this node cannot be elected: {}",
            RaftExceptionTranslator.firstLine(rootCause(e)));
        voteBackoff.onFailure(now);
      }
    }
  }

  private void handleFailure(String problem) throws IOException {
    Throwable failure = division.applyFailure();
    Throwable cause = failure == null ? null : rootCause(failure);
    if (cause instanceof CorruptStateException corrupt) {
      state.halt(corrupt.getMessage() + ". " + RESYNC_ADVICE);
      stop("corrupted state");
    } else if (failure != null
        && cause != null
        && isCausedByEntry(cause)
        && hasFailedHereBefore()) {
      // The halt is not recorded, so that a restart with a fixed release or a repaired log ends it.
      String reason =
          "a log entry keeps failing; see \"Entry that no node can apply\" in"
              + " docs/runbooks/outages.md. The "
              + failure.getMessage();
      LOG.error("this node has stopped applying entries: {}", reason);
      state.retire(reason);
      stop("failed entry");
    } else if (cause instanceof StorageFullException
        || division.logIsFull()
        || state.diskFullReason().isPresent()
        || !hasSpace.getAsBoolean()) {
      declareFull.run();
      LOG.error(
          "no space left ({}); stopping the local Raft member until space is available", problem);
      boolean repeated = restartBackoff.hasFailedBefore();
      restartBackoff.onFailure(nanoTime.getAsLong());
      // Read the durably applied index first, because stop() closes the state machine.
      long durable = state.durable().index();
      stop("disk_full");
      if (repeated || !hasSpace.getAsBoolean()) {
        // Keep the last durably applied entry in the log, because startup would mistake an empty
        // log for corruption.
        deletableLogIndex = durable - 1;
      }
    } else if (isRemoved()) {
      LOG.warn("this node is no longer a member of the group");
      stop("removed");
    } else {
      LOG.warn(
          "restarting the local Raft member: {}{}",
          problem,
          cause == null ? "" : " after " + cause);
      restartBackoff.onFailure(nanoTime.getAsLong());
      recoveringSince = nanoTime.getAsLong();
      stop(problem);
    }
  }

  /** Returns whether a failure to apply an entry is due to the entry, rather than to this node. */
  public static boolean isCausedByEntry(Throwable cause) {
    return cause instanceof UnreadableRecordException
        || !(cause instanceof StorageException || cause instanceof StateReplacedException);
  }

  /** Records that the next entry has failed, and returns whether it did so before the restart. */
  private boolean hasFailedHereBefore() {
    TermIndex before = failedAfter;
    failedAfter = state.applied();
    return failedAfter.equals(before);
  }

  /**
   * Returns the first {@link StorageException} in the cause chain, or else the root cause. This
   * skips the wrappers that the engine and Ratis add.
   */
  private static Throwable rootCause(Throwable failure) {
    Throwable cause = failure;
    while (!(cause instanceof StorageException) && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  private boolean isRemoved() {
    Membership membership = replicator.membership();
    return !membership.voters().isEmpty()
        && !membership.voters().contains(replicator.self())
        && !membership.learners().contains(replicator.self())
        && !membership.previousVoters().contains(replicator.self());
  }

  private boolean mayRestart() {
    String reason = stopReason;
    if ("removed".equals(reason)) {
      return false;
    }
    return restartBackoff.hasElapsed(nanoTime.getAsLong()) && hasSpace.getAsBoolean();
  }

  private void checkRole() throws IOException {
    if (!roleIsStale()) {
      staleSince = OptionalLong.empty();
      if (replicator.leadership().role() != Role.NONE) {
        restartBackoff.reset();
      }
      return;
    }
    long now = nanoTime.getAsLong();
    if (staleSince.isEmpty()) {
      staleSince = OptionalLong.of(now);
    } else if (now - staleSince.getAsLong() > STALE_ROLE_NANOS) {
      LOG.info(
          "restarting the local Raft member: its role {} does not match the configuration",
          replicator.leadership().role());
      staleSince = OptionalLong.empty();
      stop("role change");
      start();
    }
  }

  /**
   * Returns whether the local Raft member's role disagrees with the Raft configuration. Ratis does
   * not update the in-memory role when a voter becomes a learner or vice versa.
   */
  private boolean roleIsStale() {
    Membership membership = replicator.membership();
    if (!membership.previousVoters().isEmpty()) {
      return false;
    }
    boolean voter = membership.voters().contains(replicator.self());
    boolean learner = membership.learners().contains(replicator.self());
    return switch (replicator.leadership().role()) {
      // The local Raft member started without a role, because its Raft configuration did not
      // include this node. It has since received a configuration that does.
      case NONE -> (voter || learner) && division.isStarting();
      case LEARNER -> voter;
      case LEADER, FOLLOWER, CANDIDATE -> learner;
    };
  }

  private void stop(String reason) throws IOException {
    stopReason = reason;
    division.stop();
  }

  private void start() {
    if (recoveringSince == null) {
      recoveringSince = nanoTime.getAsLong();
    }
    try {
      division.start();
      LOG.info("restarted the local Raft member (stop reason: {})", stopReason);
      stopReason = null;
      recoveringSince = null;
    } catch (IOException e) {
      if (rootCause(e) instanceof CorruptStateException corrupt) {
        state.halt(corrupt.getMessage() + ". " + RESYNC_ADVICE);
      }
      String reason = RaftExceptionTranslator.firstLine(rootCause(e));
      stopReason = "the division cannot be started: " + reason;
      LOG.warn("the local Raft member cannot be started, will retry: {}", reason);
      restartBackoff.onFailure(nanoTime.getAsLong());
    }
  }

  @Override
  public void close() {
    if (supervision != null) {
      supervision.close();
    }
  }

  /**
   * An exponential backoff between retries that starts at 200 ms and doubles up to 3 s. Not
   * thread-safe.
   */
  private static final class RetryBackoff {
    private static final long INITIAL_DELAY_MS = 200;
    private static final long MAX_DELAY_MS = 3_000;

    private long endNanos;
    private boolean paused;
    private long nextMs = INITIAL_DELAY_MS;

    /** Records a failed attempt and starts the backoff delay before the next retry. */
    void onFailure(long nowNanos) {
      endNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(nextMs);
      paused = true;
      nextMs = Math.min(nextMs * 2, MAX_DELAY_MS);
    }

    boolean hasElapsed(long nowNanos) {
      return !paused || nowNanos - endNanos >= 0;
    }

    /** Returns whether a failure has been recorded since the last reset. */
    boolean hasFailedBefore() {
      return nextMs > INITIAL_DELAY_MS;
    }

    /** Resets the backoff after a success, so that the next delay is the shortest. */
    void reset() {
      paused = false;
      nextMs = INITIAL_DELAY_MS;
    }
  }
}
