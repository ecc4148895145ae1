package io.quorate.server.raft;

/** The policy of consensus mode, in which a write waits for a majority of the voters. */
public enum MajorityCommitPolicy implements CommitPolicy {
  INSTANCE
}
