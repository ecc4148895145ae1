package io.quorate.server.raft;

import io.quorate.command.TermIndex;

/**
 * Lets the failure detector start a Raft election without waiting for the election timeout. The
 * {@code Consensus} interface has no such operation. Thread-safe.
 */
public interface ElectionControl {
  /** Returns the term and index of the last entry in this node's log. */
  TermIndex lastEntry();

  /** Returns whether this node is able to become the leader, which requires a writable disk. */
  boolean canBecomeLeader();

  /**
   * Starts an election immediately, without a pre-vote. Persists the new term first.
   *
   * @return false if this node is not a follower in {@code term}, or no longer is
   */
  boolean start(long term);

  /**
   * Reports that a peer is reachable again, so that any reconnection backoff for it can be reset.
   * Does not block.
   */
  void onPeerReachable(String peer);
}
