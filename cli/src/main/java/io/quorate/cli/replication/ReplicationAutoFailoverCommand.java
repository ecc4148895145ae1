package io.quorate.cli.replication;

import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate replication auto-failover}. */
@Command(
    name = "auto-failover",
    description = {
      "Turns automatic failover on or off.",
      "on: the members elect a leader, and automatically elect a new one if it fails.",
      "off: the current leader remains the primary until you run `quorate switchover` or"
          + " `quorate failover`.",
      "Changing this setting loses no writes. Automatic failover requires three reachable members."
    },
    footer = {"", "Example:", "  quorate replication auto-failover on"})
final class ReplicationAutoFailoverCommand extends PromotionSubcommand {
  /** The accepted arguments, {@code on} and {@code off}. */
  enum Switch {
    ON,
    OFF
  }

  @Parameters(paramLabel = "on|off", description = "Whether to enable automatic failover.")
  private Switch setting = Switch.ON;

  @Override
  protected int run(QuorateClient client) {
    print(client.replication().setAutoFailover(setting == Switch.ON));
    return ExitCode.OK;
  }
}
