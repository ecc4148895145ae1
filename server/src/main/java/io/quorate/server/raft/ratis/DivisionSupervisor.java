package io.quorate.server.raft.ratis;

import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices a division that Ratis has closed, or left in a wrong role, and acts: Ratis itself tells
 * nobody and repairs nothing.
 *
 * <ul>
 *   <li>disk full: the division is taken out at once, so that another node leads; it comes back
 *       when there is space, in this process
 *   <li>corrupted state: the node halts, names the file, and serves nothing
 *   <li>a role that does not fit the configuration, or a division closed for any other reason:
 *       restart it
 *   <li>removed from the configuration: stop, and say so
 *   <li>a start that failed: another one, after a pause that grows
 *   <li>an election that ended because the vote could not be written: the vote is written, and the
 *       node stands again
 *   <li>a disk that takes no writes: nothing, until it does, because everything would wait for it
 * </ul>
 */
public final class DivisionSupervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DivisionSupervisor.class);

  /** What to do about a state that is damaged, or wrong. */
  public static final String RESYNC =
      "This node serves nothing. To replace its data by the leader's: quorate replication resync"
          + " NODE";

  private static final Duration LOOK = Duration.ofMillis(100);
  private static final long STALE_ROLE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long HOPELESS_NANOS = Duration.ofSeconds(60).toNanos();

  private final Consensus replicator;
  private final DivisionLifecycle division;
  private final LocalState state;
  private final BooleanSupplier hasSpace;
  private final Runnable declareFull;
  private final BooleanSupplier takesWrites;
  private final LongSupplier nanoTime;
  private @Nullable PeriodicTask thread;

  // Only touched by the keeper's thread.
  private OptionalLong staleSince = OptionalLong.empty();
  private final RetryBackoff restarts = new RetryBackoff();
  private final RetryBackoff votes = new RetryBackoff();

  /** Up to here the log can go when the ballast was not enough; -1 = it stays. */
  private long spareLog = -1;

  private volatile @Nullable String waitingFor;

  /** Since when it has been trying to run the division on a disk that is well; null = it runs. */
  private volatile @Nullable Long tryingSince;

  /**
   * @param hasSpace whether the disk has room again
   * @param declareFull frees what is held back for the node's own metadata; {@code hasSpace} is
   *     false from then on, until there is room
   */
  public DivisionSupervisor(
      RatisGroup replicator, LocalState state, BooleanSupplier hasSpace, Runnable declareFull) {
    this(
        replicator,
        replicator.division(),
        state,
        hasSpace,
        declareFull,
        () -> replicator.fencedBecause().isEmpty(),
        System::nanoTime);
    PeriodicTask looks = new PeriodicTask("quorate-division-keeper", LOOK, this::look);
    thread = looks;
    replicator.onLeadershipChange(looks::wake);
  }

  /** Without a thread. */
  DivisionSupervisor(
      Consensus replicator,
      DivisionLifecycle division,
      LocalState state,
      BooleanSupplier hasSpace,
      Runnable declareFull,
      BooleanSupplier takesWrites,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.division = division;
    this.state = state;
    this.hasSpace = hasSpace;
    this.declareFull = declareFull;
    this.takesWrites = takesWrites;
    this.nanoTime = nanoTime;
  }

  /** Why the division is stopped, in words; empty when it is not. */
  public Optional<String> waitingFor() {
    return Optional.ofNullable(waitingFor);
  }

  /**
   * Why only a new process may help: the disk takes writes and has room, and yet the division has
   * not come back for a minute. Any thread, also while a restart hangs.
   */
  public Optional<String> hopelessBecause() {
    Long since = tryingSince;
    return since != null
            && nanoTime.getAsLong() - since > HOPELESS_NANOS
            && takesWrites.getAsBoolean()
            && hasSpace.getAsBoolean()
        ? Optional.of("its part of the group does not start again: " + waitingFor)
        : Optional.empty();
  }

  /** One round. */
  void look() throws IOException {
    if (!takesWrites.getAsBoolean()) {
      if (tryingSince != null) {
        tryingSince = nanoTime.getAsLong();
      }
      return;
    }
    if (!hasSpace.getAsBoolean() && tryingSince != null) {
      tryingSince = nanoTime.getAsLong();
    }
    if (state.haltedBecause() != null) {
      tryingSince = null; // a new process would find the same, and explain nothing
      if (!division.isStopped()) {
        stop("the node has halted");
      }
      return;
    }
    if (division.isStopped()) {
      if (spareLog >= 0) {
        // Deletes elsewhere make no room here before it is back, so it makes some itself.
        division.dropLog(spareLog);
        spareLog = -1;
      }
      if (waitingFor != null && mayRestart()) {
        start();
      }
      return;
    }
    Optional<String> trouble = division.trouble().or(state::fullBecause);
    if (trouble.isPresent()) {
      react(trouble.get());
    } else {
      mendVote();
      watchRole();
    }
  }

  private void mendVote() {
    long now = nanoTime.getAsLong();
    if (votes.isOver(now)) {
      try {
        division.mendVote();
        votes.forget();
      } catch (IOException e) {
        LOG.warn(
            "the term and vote cannot be written, so this node cannot be elected: {}",
            RaftFailures.firstLine(root(e)));
        votes.begin(now);
      }
    }
  }

  private void react(String trouble) throws IOException {
    Throwable failure = division.applyFailure();
    Throwable cause = failure == null ? null : root(failure);
    if (cause instanceof CorruptStateException corrupt) {
      state.halt(corrupt.getMessage() + ". " + RESYNC);
      stop("corrupted state");
    } else if (cause instanceof StorageFullException
        || division.logIsFull()
        || state.fullBecause().isPresent()
        || !hasSpace.getAsBoolean()) {
      declareFull.run();
      LOG.error("no space left ({}): this node leaves its group until there is", trouble);
      boolean again = restarts.isLonger();
      restarts.begin(nanoTime.getAsLong());
      long durable = state.durable().index(); // stopping closes it
      stop("disk_full");
      if (again || !hasSpace.getAsBoolean()) {
        spareLog =
            durable - 1; // what the state ends with must stay: an empty log looks like damage
      }
    } else if (isRemoved()) {
      LOG.warn("this node is not a member of the group any more");
      stop("removed");
    } else {
      LOG.warn("restarting the division: {}{}", trouble, cause == null ? "" : " after " + cause);
      restarts.begin(nanoTime.getAsLong());
      tryingSince = nanoTime.getAsLong();
      stop(trouble);
    }
  }

  /** The engine wraps what stopped it first; what Ratis adds is of no interest either. */
  private static Throwable root(Throwable failure) {
    Throwable cause = failure;
    while (!(cause instanceof StorageException) && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  private boolean isRemoved() {
    Membership now = replicator.membership();
    return !now.voters().isEmpty()
        && !now.voters().contains(replicator.self())
        && !now.learners().contains(replicator.self())
        && !now.previousVoters().contains(replicator.self());
  }

  private boolean mayRestart() {
    String reason = waitingFor;
    if ("removed".equals(reason)) {
      return false;
    }
    return restarts.isOver(nanoTime.getAsLong()) && hasSpace.getAsBoolean();
  }

  private void watchRole() throws IOException {
    if (!roleIsStale()) {
      staleSince = OptionalLong.empty();
      if (replicator.leadership().role() != Role.NONE) {
        restarts.forget();
      }
      return;
    }
    long now = nanoTime.getAsLong();
    if (staleSince.isEmpty()) {
      staleSince = OptionalLong.of(now);
    } else if (now - staleSince.getAsLong() > STALE_ROLE_NANOS) {
      LOG.info(
          "restarting the division: its role {} does not fit the configuration",
          replicator.leadership().role());
      staleSince = OptionalLong.empty();
      stop("role change");
      start();
    }
  }

  /**
   * Ratis does not change the role in memory when a voter becomes a learner, or the other way
   * round.
   */
  private boolean roleIsStale() {
    Membership now = replicator.membership();
    if (!now.previousVoters().isEmpty()) {
      return false;
    }
    boolean voter = now.voters().contains(replicator.self());
    boolean learner = now.learners().contains(replicator.self());
    return switch (replicator.leadership().role()) {
      // It started from a configuration without us, and the one with us came by a full sync.
      case NONE -> (voter || learner) && division.isStarting();
      case LEARNER -> voter;
      case LEADER, FOLLOWER, CANDIDATE -> learner;
    };
  }

  private void stop(String reason) throws IOException {
    waitingFor = reason;
    division.stop();
  }

  private void start() {
    if (tryingSince == null) {
      tryingSince = nanoTime.getAsLong();
    }
    try {
      division.start();
      LOG.info("the division runs again (it had been stopped: {})", waitingFor);
      waitingFor = null;
      tryingSince = null;
    } catch (IOException e) {
      if (root(e) instanceof CorruptStateException corrupt) {
        state.halt(corrupt.getMessage() + ". " + RESYNC);
      }
      String why = RaftFailures.firstLine(root(e));
      waitingFor = "the division cannot be started: " + why;
      LOG.warn("the division cannot be started and is tried again: {}", why);
      restarts.begin(nanoTime.getAsLong());
    }
  }

  @Override
  public void close() {
    if (thread != null) {
      thread.close();
    }
  }
}
