package io.quorate.proto;

import io.quorate.proto.v1.Operation;

/** Determines which other writes a write may overtake, in a client and on a node. */
public enum WritePriority {
  /** Obtains or keeps a lease or a lock, and overtakes normal writes. */
  URGENT,
  /** Gives up a lease or a lock, and overtakes only the normal writes of other clients. */
  RELEASE,
  NORMAL;

  /** Classifies an operation by its kind. A node also recognizes the transactions of locks. */
  public static WritePriority of(Operation operation) {
    return switch (operation.getKindCase()) {
      // A client's first lease needs a session.
      case LEASE_GRANT, LEASE_KEEP_ALIVE, OPEN_SESSION -> URGENT;
      case LEASE_REVOKE -> RELEASE;
      default -> NORMAL;
    };
  }
}
