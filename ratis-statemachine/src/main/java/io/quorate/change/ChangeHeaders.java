package io.quorate.change;

import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.RequestId;

/**
 * Reduces a change log record to its header: the log position, the request ID and the affected keys
 * or documents.
 */
public final class ChangeHeaders {
  private ChangeHeaders() {}

  /**
   * Returns whether the change records that an operation was canceled. This happens when a client
   * asks for the outcome of a timed-out write that has not been applied yet.
   */
  public static boolean isAbandonment(Change change) {
    return change.getSession().getKind().equals("abandoned");
  }

  /** Returns the request that a change applied, rejected or canceled. */
  static RequestId request(Change change) {
    return isAbandonment(change)
        ? RequestId.newBuilder()
            .setSessionId(change.getSession().getSessionId())
            .setSequence(change.getSession().getSequence())
            .build()
        : change.getRequest();
  }

  public static ChangeHeader of(Change change) {
    var header =
        ChangeHeader.newBuilder()
            .setTerm(change.getTerm())
            .setIndex(change.getIndex())
            .setRequest(request(change))
            .setExpired(change.getExpired())
            .setPartial(change.getDocument().getPartial())
            .addAllTargets(change.getDeleteTargetsList());
    if (change.hasPut()) {
      header.addTargetsBuilder().setKey(change.getPut().getKey());
    } else if (change.hasDelete()) {
      header.addTargetsBuilder().setKey(change.getDelete().getKey());
    } else if (change.hasDocument()) {
      header
          .addTargetsBuilder()
          .setCollection(change.getDocument().getCollection())
          .setKey(change.getDocument().getDocument().getIdBytes());
    } else if (change.getCollection().getDropped()) {
      header.addTargetsBuilder().setCollection(change.getCollection().getCollection().getName());
    }
    return header.build();
  }
}
