package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Indicates that a write was committed, but that too few members confirmed it before the timeout to
 * satisfy its write concern. The write is not undone.
 *
 * <p>A rejected write, such as one whose precondition did not hold, never fails with this
 * exception, because it has no changes to replicate.
 */
public final class ConcernNotMetException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** The log index of the write. */
  private final long index;

  private final transient List<String> acknowledgedBy;

  /** The number of members that the write concern required. */
  private final int requiredMembers;

  private final transient Optional<OpResult> result;
  private final transient Optional<WriteInfo> write;

  /**
   * Creates an exception for a committed write.
   *
   * @param index the log index of the write
   * @param acknowledgedBy the names of the nodes that have stored the write
   * @param requiredMembers the number of members that the write concern required
   * @param result the result of the write, if the leader reported it
   * @param write the acknowledgment of the write, if the leader reported it
   */
  public ConcernNotMetException(
      ErrorDetails details,
      long index,
      List<String> acknowledgedBy,
      int requiredMembers,
      Optional<OpResult> result,
      Optional<WriteInfo> write) {
    super(details);
    this.index = index;
    this.acknowledgedBy = List.copyOf(acknowledgedBy);
    this.requiredMembers = requiredMembers;
    this.result = result;
    this.write = write;
  }

  /** {@return the log index of the write} */
  public long index() {
    return index;
  }

  /** {@return the names of the nodes that have stored the write} */
  public List<String> acknowledgedBy() {
    return acknowledgedBy;
  }

  /** {@return the number of members that the write concern required} */
  public int requiredMembers() {
    return requiredMembers;
  }

  /**
   * {@return the result of the write} For a transaction, the result includes the branch that ran.
   * The optional is empty if the result was too large to be sent with the error.
   */
  public Optional<OpResult> result() {
    return result;
  }

  /**
   * {@return the acknowledgment that a successful call would have returned} It is present whenever
   * {@link #result} is.
   */
  public Optional<WriteInfo> write() {
    return write;
  }
}
