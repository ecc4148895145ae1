package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.LeaseOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.SessionOperation;
import java.security.SecureRandom;

/**
 * Assigns random session and lease IDs on the leader, before the command is logged. IDs derived
 * from the log would repeat in a recreated cluster, where a client could then get another client's
 * results or lease. Thread-safe.
 */
final class IdGenerator {
  private static final SecureRandom RANDOM = new SecureRandom();

  private IdGenerator() {}

  /** Returns the command with a new ID assigned, or unchanged if it does not need one. */
  static ProposedCommand assignId(ProposedCommand proposed) {
    if (proposed.command() instanceof SessionOperation.Open open) {
      return withCommand(proposed, new SessionOperation.Open(open.client(), next()));
    }
    if (proposed.command() instanceof LeaseOperation.Grant grant && grant.leaseId() == 0) {
      return withCommand(proposed, new LeaseOperation.Grant(next(), grant.ttlMs()));
    }
    return proposed;
  }

  private static ProposedCommand withCommand(ProposedCommand proposed, Command command) {
    return new ProposedCommand(
        proposed.sessionId(), proposed.sequence(), proposed.acknowledged(), command);
  }

  private static long next() {
    return RANDOM.nextLong(1, Long.MAX_VALUE);
  }
}
