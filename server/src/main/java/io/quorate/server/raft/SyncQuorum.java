package io.quorate.server.raft;

import java.util.Set;

/**
 * The write quorum that mode sync adds to the Raft majority when the members elect their leader.
 * Implementations are thread-safe and never block.
 */
public interface SyncQuorum {
  /** Requires nothing beyond the Raft majority. */
  SyncQuorum NONE =
      new SyncQuorum() {
        @Override
        public int members() {
          return 0;
        }

        @Override
        public boolean isMetBy(Set<String> holders) {
          return true;
        }
      };

  /** Returns how many members with data, including the leader, must store a write; 0 = none. */
  int members();

  /** Returns whether the members with these peer ids, including the leader, are enough. */
  boolean isMetBy(Set<String> holders);
}
