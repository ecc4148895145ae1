package io.quorate.server.cluster;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import java.util.concurrent.CompletableFuture;

/**
 * Lets the leader append its own internal commands to the log. The returned future fails with a
 * {@code RequestException}, whose code is {@code NOT_LEADER} if this node is not the leader.
 */
public interface CommandProposer {
  CompletableFuture<AppliedCommand> propose(Command command);
}
