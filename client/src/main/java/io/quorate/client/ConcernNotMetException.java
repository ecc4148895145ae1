package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * The write is committed and stays, but fewer members than wanted were known to hold it when the
 * time was up. A write that was refused, because its precondition did not hold for instance, never
 * ends so: it changed nothing that members could hold.
 */
public final class ConcernNotMetException extends QuorateException {
  private static final long serialVersionUID = 1;

  private final long index;
  private final transient List<String> acknowledgedBy;
  private final int wanted;
  private final transient Optional<OpResult> result;
  private final transient Optional<WriteInfo> write;

  public ConcernNotMetException(
      ErrorDetails failure,
      long index,
      List<String> acknowledgedBy,
      int wanted,
      Optional<OpResult> result,
      Optional<WriteInfo> write) {
    super(failure);
    this.index = index;
    this.acknowledgedBy = List.copyOf(acknowledgedBy);
    this.wanted = wanted;
    this.result = result;
    this.write = write;
  }

  /** Log index of the write. */
  public long index() {
    return index;
  }

  /** Names of the nodes that hold it. */
  public List<String> acknowledgedBy() {
    return acknowledgedBy;
  }

  /** How many members the concern asked for. */
  public int wanted() {
    return wanted;
  }

  /**
   * What the write did; of a transaction also which branch it took. Empty when the leader is of
   * version 0.1, which does not tell.
   */
  public Optional<OpResult> result() {
    return result;
  }

  /** As of an acknowledged write; present with {@link #result}. */
  public Optional<WriteInfo> write() {
    return write;
  }
}
