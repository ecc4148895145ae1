package io.quorate.server.raft;

/**
 * The commit policy of consensus mode (standard Raft), in which a write commits once a majority of
 * the voters have stored it.
 */
public enum MajorityCommitPolicy implements CommitPolicy {
  INSTANCE
}
