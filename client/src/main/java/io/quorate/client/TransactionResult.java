package io.quorate.client;

import java.util.List;

/** Reports the result of a transaction. Immutable. */
public interface TransactionResult {
  /**
   * Returns whether all comparisons held; if true, {@link Transaction#then(Op...)} was applied, and
   * if false, {@link Transaction#otherwise(Op...)} was.
   */
  boolean succeeded();

  /** Returns the result of each operation in the branch that ran, in order. */
  List<OpResult> results();

  /** Returns the acknowledgment of the write. */
  WriteInfo write();

  /**
   * Returns the revision of all changes of the transaction, or 0 if it changed nothing. To start a
   * watch, use {@link WriteInfo#observedRevision} instead.
   */
  default long revision() {
    return write().revision();
  }
}
