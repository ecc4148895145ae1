package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationSettings;
import io.quorate.proto.v1.ReplicationConfigured;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "configure",
    description = {
      "Saves replication settings in a node's data directory. They take effect at the node's next"
          + " start.",
      "Omitted options keep the values from the node's configuration."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication configure 10.0.0.2:7400 --role replica --primary 10.0.0.1:7400",
      "  quorate replication configure 10.0.0.1:7400 --role primary --log-size 2000000"
    })
final class ReplicationConfigureCommand extends ClientCommand {
  /** The roles that {@code --role} accepts. */
  enum Role {
    PRIMARY,
    REPLICA
  }

  @Parameters(paramLabel = "ADDRESS", description = "gRPC address of the node, as HOST:PORT.")
  private String address = "";

  @Option(
      names = "--role",
      required = true,
      paramLabel = "primary|replica",
      description = "Role of the node. A node that already has data keeps its current role.")
  private Role role = Role.PRIMARY;

  @Option(
      names = "--primary",
      paramLabel = "HOST:PORT",
      description = "gRPC address of the primary, for a replica.")
  private String primary = "";

  @Option(
      names = "--bind",
      paramLabel = "HOST:PORT",
      description = "gRPC address to listen on. Raft and HTTP use the next two ports.")
  private String bind = "";

  @Option(
      names = "--heartbeat",
      paramLabel = "DURATION",
      description = "Heartbeat interval of a replica, in whole seconds, such as 5s.")
  private Duration heartbeat = Duration.ZERO;

  @Option(
      names = "--reconnect",
      paramLabel = "DURATION",
      description = "Delay between reconnection attempts, in whole seconds.")
  private Duration reconnect = Duration.ZERO;

  @Option(
      names = "--log-size",
      paramLabel = "N",
      description = "Number of operations to retain for disconnected or lagging replicas.")
  private long logSize;

  @Override
  protected int run(QuorateClient client) {
    if (role == Role.PRIMARY && !primary.isEmpty()) throw usage("--primary needs --role replica");
    var settings =
        (role == Role.PRIMARY
                ? ReplicationSettings.primary()
                : ReplicationSettings.replicaOf(primary))
            .withBindAddress(bind)
            .withHeartbeatInterval(heartbeat)
            .withLogSize(logSize)
            .withReconnectInterval(reconnect);
    var message = client.replication().configure(address, settings);
    if (output().json()) {
      output().response(lastReply(ReplicationConfigured.class));
    } else {
      output().line(message);
    }
    return ExitCode.OK;
  }
}
