package io.quorate.client;

import io.quorate.client.internal.ConsistencyTokenCodec;

/**
 * Identifies a position in the cluster's history. Immutable.
 *
 * <p>Every write and every read returns a token. Pass it to {@link Consistency#atLeast} to read
 * data that is at least as fresh, even from another thread, process or programming language. Pass
 * it to {@link WatchBuilder#startAfter} to receive every later change. The components are exposed
 * for diagnostics only. {@code toString} returns the protocol's {@code ConsistencyToken} message,
 * encoded as base64url without padding.
 */
public interface ConsistencyToken {
  /** Returns the opaque ID of the cluster's Raft group. */
  Bytes group();

  /** Returns the epoch (the tenure of a primary) of the position. */
  long epoch();

  /** Returns the Raft term of the position. */
  long term();

  /** Returns the log index of the position. */
  long index();

  /** Returns the revision of the state right after the read or write, or 0 if it is unknown. */
  long revision();

  /** Returns the position of a tentative put in its log entry, starting at 1; otherwise 0. */
  int operation();

  /**
   * Returns the later of two tokens, ordered by epoch, term, index, revision and operation.
   *
   * @param other a token from the same cluster
   * @return the later token, or this token if both have the same position
   */
  default ConsistencyToken max(ConsistencyToken other) {
    var order = Long.compareUnsigned(epoch(), other.epoch());
    if (order == 0) {
      order = Long.compareUnsigned(term(), other.term());
    }
    if (order == 0) {
      order = Long.compareUnsigned(index(), other.index());
    }
    if (order == 0) {
      order = Long.compareUnsigned(revision(), other.revision());
    }
    if (order == 0) {
      order = Integer.compare(operation(), other.operation());
    }
    return order >= 0 ? this : other;
  }

  /**
   * Parses a token in the format of {@code toString}.
   *
   * @param text the encoded token
   * @throws IllegalArgumentException if the input is not a valid token
   */
  static ConsistencyToken parse(String text) {
    return ConsistencyTokenCodec.parse(text);
  }
}
