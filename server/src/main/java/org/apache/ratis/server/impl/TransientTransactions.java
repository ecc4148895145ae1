package org.apache.ratis.server.impl;

import io.quorate.server.ratis.workaround.PrivateField;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * Keeps a follower's unapplied entries off the heap. Ratis 3.3.1 creates a transaction context for
 * each appended entry, and holds both until the entry is applied, regardless of the log cache's
 * limits. A follower that appends faster than it applies then runs out of memory. Quorate stores
 * nothing in these contexts, so this class discards them, and Ratis creates another one when it
 * applies the entry.
 *
 * <p>This class is in Ratis' package because the transaction manager is not public. Tested by
 * {@code ApplyBacklogTest}.
 */
public final class TransientTransactions extends TransactionManager {
  private TransientTransactions(Object name) {
    super(name);
  }

  /** Replaces the transaction manager of a division that has not started yet. */
  public static void install(RaftServer.Division division) {
    PrivateField.TRANSACTION_MANAGER.set(division, new TransientTransactions(division.getId()));
  }

  @Override
  TransactionContext computeIfAbsent(
      TermIndex position, MemoizedSupplier<TransactionContext> constructor) {
    return constructor.get();
  }
}
