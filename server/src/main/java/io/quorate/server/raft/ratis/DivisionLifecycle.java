package io.quorate.server.raft.ratis;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The operations with which {@link DivisionSupervisor} inspects, stops and starts a Ratis division
 * (this node's member of a Raft group). Called on the supervisor's thread.
 */
interface DivisionLifecycle {
  /**
   * Returns a description of the division's failure, or empty if the division is healthy or
   * stopped.
   */
  Optional<String> failureReason();

  /**
   * Recovers from a failed write of the current term and vote. Does nothing if no such write has
   * failed.
   *
   * @throws IOException if the term and vote still cannot be written
   */
  void repairVoteFile() throws IOException;

  /**
   * Returns whether the division is still waiting to be included in the Raft configuration before
   * it takes a role.
   */
  boolean isStarting();

  /** Returns whether the Raft log failed because the disk is full. */
  boolean logIsFull();

  /**
   * Returns the exception thrown while applying an entry since the last start, or null if there was
   * none.
   */
  @Nullable Throwable applyFailure();

  boolean isStopped();

  /**
   * Stops the division and keeps the group's directory. Pending proposals fail with outcome
   * UNKNOWN.
   */
  void stop() throws IOException;

  /**
   * Deletes the log segments that contain no entry above the given index. The division must be
   * stopped, and the state machine must have persisted the effects of those entries.
   */
  void deleteLogSegments(long upTo) throws IOException;

  /** Starts the division from the group's directory. A failed start leaks no resources. */
  void start() throws IOException;
}
