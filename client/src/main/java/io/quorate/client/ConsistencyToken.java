package io.quorate.client;

import io.quorate.client.internal.ConsistencyTokenCodec;

/**
 * Identifies a position in the cluster's history. Immutable.
 *
 * <p>Every write and every read returns a token. Pass it to {@link Consistency#atLeast} to read
 * data that is at least as fresh, even from another thread, process or programming language. Pass
 * it to {@link WatchBuilder#startAfter} to receive every later change. The components are exposed
 * for diagnostics only.
 *
 * @param group the opaque ID of the cluster's Raft group
 * @param epoch the epoch (the tenure of a primary) of the position
 * @param term the Raft term of the position
 * @param index the log index of the position
 * @param revision the revision of the state right after the read or write, or 0 if it is unknown
 * @param operation for a tentative put, which has no revision yet, its position in the log entry,
 *     starting at 1; otherwise 0
 */
public record ConsistencyToken(
    Bytes group, long epoch, long term, long index, long revision, int operation) {

  /**
   * Returns the later of two tokens, ordered by epoch, term, index, revision and operation.
   *
   * @param other a token from the same cluster
   * @return the later token, or this token if both have the same position
   */
  public ConsistencyToken max(ConsistencyToken other) {
    var order = Long.compareUnsigned(epoch, other.epoch);
    if (order == 0) {
      order = Long.compareUnsigned(term, other.term);
    }
    if (order == 0) {
      order = Long.compareUnsigned(index, other.index);
    }
    if (order == 0) {
      order = Long.compareUnsigned(revision, other.revision);
    }
    if (order == 0) {
      order = Integer.compare(operation, other.operation);
    }
    return order >= 0 ? this : other;
  }

  /**
   * Parses a token in the format of {@link #toString}.
   *
   * @param text the encoded token
   * @throws IllegalArgumentException if the input is not a valid token
   */
  public static ConsistencyToken parse(String text) {
    return ConsistencyTokenCodec.parse(text);
  }

  /**
   * Returns the protocol's {@code ConsistencyToken} message, encoded as base64url without padding.
   */
  @Override
  public String toString() {
    return ConsistencyTokenCodec.format(this);
  }
}
