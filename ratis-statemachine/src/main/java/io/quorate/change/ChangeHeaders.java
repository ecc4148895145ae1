package io.quorate.change;

import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.ChangeHeader;

/**
 * Reduces a change log record to its header: the log position, the operation ID and the affected
 * keys or documents.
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

  /**
   * Returns the header of a change. If the change records the cancellation of a timed-out write,
   * the header carries the operation ID of that write.
   */
  public static ChangeHeader of(Change change) {
    boolean abandons = isAbandonment(change);
    var header =
        ChangeHeader.newBuilder()
            .setTerm(change.getTerm())
            .setIndex(change.getIndex())
            .setSessionId(abandons ? change.getSession().getSessionId() : change.getSessionId())
            .setSequence(abandons ? change.getSession().getSequence() : change.getSequence())
            .addAllTargets(change.getDeleteTargetsList());
    if (change.hasPut()) {
      header.addTargetsBuilder().setKey(change.getPut().getKey());
    } else if (change.hasDelete()) {
      header.addTargetsBuilder().setKey(change.getDelete().getKey());
    } else if (change.hasDocument()) {
      header.addTargets(
          DeleteTargets.document(
              change.getDocument().getCollection(), change.getDocument().getDocument().getId()));
    } else if (change.getCollection().getDropped()) {
      header.addTargetsBuilder().setCollection(change.getCollection().getCollection().getName());
    }
    return header.build();
  }
}
