package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.Durations;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationSettings;
import io.quorate.json.Json;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate replication configure}. */
@Command(
    name = "configure",
    description = {
      "Keeps settings in a node's data folder, for its next start.",
      "What is left out stays as the node's configuration has it."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication configure 10.0.0.2:7400 --role replica --primary 10.0.0.1:7400",
      "  quorate replication configure 10.0.0.1:7400 --role primary --log-size 2000000"
    })
final class ReplicationConfigure extends ClientCommand {
  /** What a node may be in replication. */
  enum Role {
    PRIMARY,
    REPLICA
  }

  @Parameters(paramLabel = "ADDRESS", description = "The node's gRPC address, HOST:PORT.")
  private String address = "";

  @Option(
      names = "--role",
      required = true,
      paramLabel = "primary|replica",
      description = "What the node is to be. A node that has data stays what it is.")
  private Role role = Role.PRIMARY;

  @Option(
      names = "--primary",
      paramLabel = "HOST:PORT",
      description = "gRPC address of the primary, for a replica.")
  private String primary = "";

  @Option(
      names = "--bind",
      paramLabel = "HOST:PORT",
      description = "gRPC address of the node; Raft and HTTP follow at + 1 and + 2.")
  private String bind = "";

  @Option(
      names = "--heartbeat",
      paramLabel = "DURATION",
      converter = Durations.class,
      description = "Interval of a replica's signs of life, in whole seconds, such as 5s.")
  private Duration heartbeat = Duration.ZERO;

  @Option(
      names = "--reconnect",
      paramLabel = "DURATION",
      converter = Durations.class,
      description = "Pause between attempts to reach a node, in whole seconds.")
  private Duration reconnect = Duration.ZERO;

  @Option(
      names = "--log-size",
      paramLabel = "N",
      description = "Operations kept for replicas that are away or behind.")
  private long logSize;

  @Override
  protected int run(QuorateClient client) {
    var message =
        client
            .replication()
            .configure(
                address,
                new ReplicationSettings(
                    role.name().toLowerCase(Locale.ROOT),
                    bind,
                    primary,
                    heartbeat,
                    logSize,
                    reconnect));
    if (output().json()) {
      output().document(Json.fields().add("node", address).add("message", message));
    } else {
      output().line(message);
    }
    return ExitCode.DONE;
  }
}
