package io.quorate.client;

import java.util.List;

/**
 * Describes the acknowledgment of a write. Immutable.
 *
 * @param token the consistency token of the write; pass it to {@link Consistency#atLeast} to read
 *     this write
 * @param concern the write concern that the write waited for
 * @param acknowledgedBy the names of the nodes known to have stored the write when it was
 *     acknowledged
 * @param duplicate whether an earlier attempt of the same call had already been applied; if so, the
 *     server returned the stored result of that attempt
 * @param operationId the permanent ID of the write
 * @param node the name of the leader that ordered the write
 * @param revision the revision of the write, which all of its changes share. It is 0 if the write
 *     changed nothing, or if it is tentative
 */
public record WriteInfo(
    ConsistencyToken token,
    WriteConcern concern,
    List<String> acknowledgedBy,
    boolean duplicate,
    OperationId operationId,
    String node,
    long revision) {
  /** Creates an acknowledgment, copying the list of nodes. */
  public WriteInfo {
    acknowledgedBy = List.copyOf(acknowledgedBy);
  }

  /**
   * Returns the revision of the state right after the write, even if the write changed nothing. A
   * watch that starts at the next revision receives exactly the later changes.
   *
   * @throws IllegalStateException if the write is a tentative put
   */
  public long observedRevision() {
    if (token.revision() == 0) {
      throw new IllegalStateException(
          "a tentative put has no revision; start the watch after its token, or use"
              + " WriteConcern.COMMITTED");
    }
    return token.revision();
  }
}
