package io.quorate.server.ratis;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The operations with which {@link RaftMemberSupervisor} inspects, stops and starts a Ratis
 * division (this node's member of a Raft group). Called on the supervisor's thread.
 */
interface RaftMemberLifecycle {
  /** Returns why the local Raft member has failed, or empty if it is healthy or stopped. */
  Optional<String> failureReason();

  /**
   * Recovers from a failed write of the current term and vote. Does nothing if no such write has
   * failed.
   *
   * @throws IOException if the term and vote still cannot be written
   */
  void repairVoteFile() throws IOException;

  /**
   * Returns whether the local Raft member has no role yet because it is waiting to be added to the
   * Raft configuration.
   */
  boolean isStarting();

  /** Returns whether writing the log or applying an entry failed because the disk is full. */
  boolean logIsFull();

  /**
   * Returns the exception that the state machine threw while applying a log entry, or null if it
   * has thrown none since the local Raft member last started.
   */
  @Nullable Throwable applyFailure();

  boolean isStopped();

  /** Runs the {@link RaftSelfCheck}. */
  void runSelfCheck();

  /**
   * Stops the local Raft member and keeps its files. Pending proposals fail with outcome UNKNOWN.
   */
  void stop() throws IOException;

  /**
   * Deletes the log segments that contain no entry above the given index. The local Raft member
   * must be stopped, and the state machine must have persisted the effects of those entries.
   */
  void deleteLogSegments(long upTo) throws IOException;

  /** Returns whether a full sync is waiting for {@link #installSnapshot}. */
  boolean hasDownloadedSnapshot();

  /** Replaces the state with the downloaded snapshot. The local Raft member must be stopped. */
  void installSnapshot() throws IOException;

  /** Starts the local Raft member from its files on disk. A failed start leaks no resources. */
  void start() throws IOException;
}
