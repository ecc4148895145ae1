package io.quorate.server.raft;

import java.util.Set;

/**
 * The write quorum that sync mode requires in addition to the Raft majority when the members elect
 * their leader. Implementations are thread-safe and never block.
 */
public interface SyncQuorum {
  /**
   * The quorum for replication modes in which a write needs only the Raft majority and no
   * additional replicas.
   */
  SyncQuorum NONE =
      new SyncQuorum() {
        @Override
        public int members() {
          return 0;
        }

        @Override
        public boolean isMetBy(Set<String> persistedOn) {
          return true;
        }
      };

  /**
   * Returns how many data-bearing members, including the leader, must store a write. 0 means no
   * additional requirement.
   */
  int members();

  /** Returns whether the members with these peer ids, including the leader, satisfy the quorum. */
  boolean isMetBy(Set<String> persistedOn);
}
