package io.quorate.client;

import io.quorate.client.internal.ConsistencyTokenCodec;

/**
 * Identifies a position in the cluster's history. Immutable.
 *
 * <p>Every write and every read returns a token. Pass it to {@link Consistency#atLeast} to read
 * data that is at least as fresh, even from another thread, process or programming language. The
 * components are exposed for diagnostics only.
 *
 * @param group the opaque ID of the cluster's Raft group
 * @param epoch the epoch (the tenure of a primary) of the position
 * @param term the Raft term of the position
 * @param index the log index of the position
 */
public record ConsistencyToken(Bytes group, long epoch, long term, long index) {

  /**
   * Returns the later of two tokens, ordered by epoch, term and index.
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
    return order >= 0 ? this : other;
  }

  /**
   * Parses a token in the format of {@link #toString}.
   *
   * @param text the encoded token
   * @return the token
   * @throws IllegalArgumentException if the input is not a valid token
   */
  public static ConsistencyToken parse(String text) {
    return ConsistencyTokenCodec.parse(text);
  }

  /** Returns the protocol's {@code Token} message, encoded as base64url without padding. */
  @Override
  public String toString() {
    return ConsistencyTokenCodec.format(this);
  }
}
