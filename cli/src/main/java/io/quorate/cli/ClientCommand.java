package io.quorate.cli;

import io.quorate.client.QuorateClient;

/**
 * Base class for commands that connect to the cluster. Opens a client, runs the command, and closes
 * the client.
 */
public abstract class ClientCommand extends Subcommand {
  /**
   * Runs the command and returns its exit code. Each client call is limited by {@code --timeout}.
   */
  protected abstract int run(QuorateClient client) throws Exception;

  @Override
  public final Integer call() throws Exception {
    try (var client = connect()) {
      return run(client);
    }
  }
}
