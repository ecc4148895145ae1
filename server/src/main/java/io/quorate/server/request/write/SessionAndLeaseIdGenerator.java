package io.quorate.server.request.write;

import io.quorate.command.LeaseOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.SessionOperation;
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
    if (proposed.command() instanceof SessionOperation.Open open) {
      return proposed.withCommand(new SessionOperation.Open(open.client(), next()));
    }
    if (proposed.command() instanceof LeaseOperation.Grant grant && grant.leaseId() == 0) {
      return proposed.withCommand(new LeaseOperation.Grant(next(), grant.ttlMs()));
    }
    return proposed;
  }

  private static long next() {
    return RANDOM.nextLong(1, Long.MAX_VALUE);
  }
}
