package io.quorate.server.request.write;

import io.quorate.command.Command.ClientOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.Operation;
import java.security.SecureRandom;

/**
 * Assigns random IDs to new client sessions and leases on the leader, before the command is
 * appended to the log. IDs derived from log positions would be reused if the cluster were
 * recreated, so a client could end up with another client's session or lease. Thread-safe.
 */
final class SessionAndLeaseIdGenerator {
  private static final SecureRandom RANDOM = new SecureRandom();

  private SessionAndLeaseIdGenerator() {}

  /**
   * Returns a copy with a new random ID if the command opens a client session, or grants a lease
   * without specifying an ID. Returns any other command unchanged.
   */
  static ProposedCommand assignId(ProposedCommand proposed) {
    Operation operation = proposed.operation();
    Operation.Builder assigned;
    if (operation.hasOpenSession()) {
      assigned = operation.toBuilder();
      assigned.getOpenSessionBuilder().setSessionId(next());
    } else if (operation.hasLeaseGrant() && operation.getLeaseGrant().getLeaseId() == 0) {
      assigned = operation.toBuilder();
      assigned.getLeaseGrantBuilder().setLeaseId(next());
    } else {
      return proposed;
    }
    return proposed.withCommand(new ClientOperation(assigned.build()));
  }

  private static long next() {
    return RANDOM.nextLong(1, Long.MAX_VALUE);
  }
}
