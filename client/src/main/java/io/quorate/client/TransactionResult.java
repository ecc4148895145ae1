package io.quorate.client;

import java.util.List;

/**
 * Reports the result of a transaction. Immutable.
 *
 * @param succeeded whether all comparisons held; if true, {@link Transaction#then()} was applied,
 *     and if false, {@link Transaction#otherwise()} was
 * @param results the result of each operation in the branch that ran, in order
 * @param write the acknowledgment of the write
 */
public record TransactionResult(boolean succeeded, List<OpResult> results, WriteInfo write) {
  /** Creates a result, copying the list. */
  public TransactionResult {
    results = List.copyOf(results);
  }

  /**
   * Returns the revision of all changes of the transaction, or 0 if it changed nothing. To start a
   * watch, use {@link WriteInfo#observedRevision} instead.
   */
  public long revision() {
    return write.revision();
  }
}
