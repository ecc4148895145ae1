package io.quorate.cli.recover;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.replication.PromotionSubcommand;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Groups the {@code quorate recover} subcommands, which recover a cluster from a permanent loss of
 * quorum, or from a log entry that halts its nodes.
 */
@Command(
    name = "recover",
    description =
        "Recovers a cluster from a lost majority, or from an entry that no node can apply.",
    subcommands = {
      RecoverCommand.RecoverPlanCommand.class,
      RecoverCommand.RecoverApplyCommand.class,
      RecoverCommand.RecoverVerifyCommand.class,
      RecoverSkipCommand.class
    })
public final class RecoverCommand extends CommandGroup {

  @Command(
      name = "plan",
      description = {
        "Shows which voters would result and what may be lost, without changing anything.",
        "Lists up to 100 keys with writes that would take effect although they may never have been"
            + " acknowledged."
      },
      footer = {"", "Example:", "  quorate recover plan"})
  static final class RecoverPlanCommand extends PromotionSubcommand {
    @Override
    protected int run(QuorateClient client) {
      print(client.admin().planRecovery());
      if (!output().json()) {
        output()
            .line(
                "Writes stored only on the missing members cannot be identified until those members"
                    + " return; `quorate rollback show` then lists them by key.");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "apply",
      description = {
        "Forces the reachable members to elect a leader, and prints the resulting voters. Missing"
            + " voters remain voters unless writes may be lost, and rejoin when they return.",
        "First start every voter that can still be started: if a majority is available, no writes"
            + " are lost. --timeout defaults to 60s."
      },
      footer = {"", "Example:", "  quorate recover plan && quorate recover apply --accept-loss"})
  static final class RecoverApplyCommand extends PromotionSubcommand {
    @Option(
        names = "--accept-loss",
        description = "Accepts that writes stored only on the missing members may be lost.")
    private boolean acceptLoss;

    @Override
    protected int run(QuorateClient client) {
      var admin = client.admin();
      var dataLoss = acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT;
      execute(admin.planRecovery(), () -> admin.withTimeout(promotionTimeout()).recover(dataLoss));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "verify",
      description = {
        "Checks that the cluster accepts writes, and lists the members that have not rejoined.",
        "Exits with 3 if the cluster does not accept writes or a member is missing."
      },
      footer = {"", "Example:", "  quorate recover verify"})
  static final class RecoverVerifyCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var status = client.admin().status();
      var missing = missing(status);
      if (output().json()) {
        output()
            .document(
                Json.fields()
                    .add("writable", status.writable())
                    .add("epoch", status.epoch())
                    .add("leader", status.leader().orElse(""))
                    .add("missing", missing));
      } else {
        output()
            .line(
                (status.writable()
                        ? "%s is the leader in epoch %d and accepts writes."
                            .formatted(status.leader().orElse(""), status.epoch())
                        : "The cluster does not accept writes: "
                            + status.health().reason().orElse("")
                            + ".")
                    + (missing.isEmpty()
                        ? " All members are running."
                        : " Missing members: " + String.join(", ", missing) + "."));
      }
      return status.writable() && missing.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private static List<String> missing(ClusterStatus status) {
      return status.nodes().stream()
          .filter(node -> !node.reachable() || node.state() != NodeStatus.State.RUNNING)
          .map(NodeStatus::name)
          .sorted()
          .collect(Collectors.toList());
    }
  }
}
