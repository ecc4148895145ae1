package io.quorate.server.raft.ratis;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The life of this node's part in its group: what is wrong with it, stop it, start it. For {@link
 * DivisionSupervisor}, on its thread.
 */
interface DivisionLifecycle {
  /** What is wrong, in words; empty when nothing is, or it is stopped. */
  Optional<String> trouble();

  /**
   * Mends what a failed write of its term and vote has left behind, if one has.
   *
   * @throws IOException they still cannot be written
   */
  void mendVote() throws IOException;

  /** It waits to be counted in before it takes a role. */
  boolean isStarting();

  /** The log failed for want of space. */
  boolean logIsFull();

  /** What applying an entry failed with, since the last start. */
  @Nullable Throwable applyFailure();

  boolean isStopped();

  /** Leaves the group's directory as it is. What is pending fails as UNKNOWN. */
  void stop() throws IOException;

  /**
   * Deletes files of the log that hold nothing above the index, while it is stopped. The state must
   * have durably what they say.
   */
  void dropLog(long upTo) throws IOException;

  /** Goes on from the group's directory. A start that fails leaves nothing behind. */
  void start() throws IOException;
}
