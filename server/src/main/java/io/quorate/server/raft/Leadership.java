package io.quorate.server.raft;

/**
 * A snapshot of this node's role, its term, and the leader that it knows of.
 *
 * @param leader the leader's peer id, or an empty string if no leader is known
 * @param ready whether this node is the leader and has applied the first entry of its term, which
 *     it must do before it serves reads or proposes entries
 */
public record Leadership(Role role, long term, String leader, boolean ready) {
  public boolean isLeader() {
    return role == Role.LEADER;
  }

  /** Returns whether this node is a follower or learner that knows its leader. */
  public boolean isFollowing() {
    return (role == Role.FOLLOWER || role == Role.LEARNER) && !leader.isEmpty();
  }
}
