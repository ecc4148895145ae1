package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.LeaseOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.SessionOperation;
import java.security.SecureRandom;

/**
 * Ids of sessions and leases, drawn by the leader before the command is logged. An id counted from
 * the log would come again in a cluster that is made anew, and there give one client the results,
 * or the lease, of another. Any thread.
 */
final class IdGenerator {
  private static final SecureRandom RANDOM = new SecureRandom();

  private IdGenerator() {}

  /** The command with its new id, or as it is when it needs none. */
  static ProposedCommand given(ProposedCommand proposed) {
    if (proposed.command() instanceof SessionOperation.Open open) {
      return with(proposed, new SessionOperation.Open(open.client(), next()));
    }
    if (proposed.command() instanceof LeaseOperation.Grant grant && grant.leaseId() == 0) {
      return with(proposed, new LeaseOperation.Grant(next(), grant.ttlMs()));
    }
    return proposed;
  }

  private static ProposedCommand with(ProposedCommand proposed, Command command) {
    return new ProposedCommand(
        proposed.sessionId(), proposed.sequence(), proposed.acknowledged(), command);
  }

  private static long next() {
    return RANDOM.nextLong(1, Long.MAX_VALUE);
  }
}
