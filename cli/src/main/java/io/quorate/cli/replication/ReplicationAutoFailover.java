package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code quorate replication auto-failover}. */
@Command(
    name = "auto-failover",
    description = {
      "on: the members elect their leader, and another one by themselves when it fails.",
      "off: the one that leads stays the primary until `quorate replication promote`.",
      "Nothing is lost. Needs three members that answer to be of use."
    },
    footer = {"", "Example:", "  quorate replication auto-failover on"})
final class ReplicationAutoFailover extends ClientCommand {
  /** Whether members elect their leader. */
  enum Switch {
    ON,
    OFF
  }

  @Parameters(paramLabel = "on|off", description = "Whether another member takes over by itself.")
  private Switch to = Switch.ON;

  @Override
  protected int run(QuorateClient client) {
    PromotionOutput.print(output(), client.replication().autoFailover(to == Switch.ON));
    return ExitCode.DONE;
  }
}
