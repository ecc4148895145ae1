package io.quorate.client;

import java.util.List;

/** Describes the acknowledgment of a write. Immutable. */
public interface WriteInfo {
  /** Returns the token with which {@link Consistency#atLeast} reads this write. */
  ConsistencyToken token();

  /** Returns the write concern that the write waited for. */
  WriteConcern concern();

  /** Returns the names of the nodes known to have stored the write when it was acknowledged. */
  List<String> acknowledgedBy();

  /**
   * Returns whether an earlier attempt of the same call had already been applied; if so, the server
   * returned the stored result of that attempt.
   */
  boolean duplicate();

  /** Returns the permanent ID of the write. */
  OperationId operationId();

  /** Returns the name of the leader that ordered the write. */
  String node();

  /**
   * Returns the revision of the write, which all of its changes share. It is 0 if the write changed
   * nothing, or if it is tentative.
   */
  long revision();

  /**
   * Returns the revision of the state right after the write, even if the write changed nothing. A
   * watch that starts at the next revision receives exactly the later changes.
   *
   * @throws IllegalStateException if the write is a tentative put
   */
  default long observedRevision() {
    if (token().revision() == 0) {
      throw new IllegalStateException(
          "a tentative put has no revision(); start the watch after its token(), or use"
              + " WriteConcern.COMMITTED");
    }
    return token().revision();
  }
}
