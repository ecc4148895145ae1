package io.quorate.cli.recover;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.DirectoryOwner;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.command.Bytes;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.json.Json;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.WriteTarget;
import io.quorate.server.api.InRange;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.group.EntrySkipper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "skip",
    description = {
      "Removes the writes of a log entry that no node can apply from a stopped member's log.",
      "It first verifies the node's data, and tries the entry on a copy. Run it on every member, as"
          + " the runbook \"Entry that no node can apply\" describes."
    },
    footer = {
      "",
      "Example:",
      "  quorate recover skip 1207 --config /etc/quorate/node.yaml --dry-run"
    })
final class RecoverSkipCommand extends Subcommand {
  @Parameters(
      paramLabel = "INDEX",
      arity = "0..1",
      description = "Index of the entry. Without it, the command only finds the first that fails.")
  @InRange
  private long index = Long.MAX_VALUE;

  @Option(names = "--config", paramLabel = "FILE", description = "Configuration file of the node.")
  private @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Overrides a setting in the configuration file. May be repeated.")
  private Map<String, String> settings = new TreeMap<>();

  @Option(names = "--dry-run", description = "Lists the writes without removing them.")
  private boolean dryRun;

  @Option(
      names = "--accept-loss",
      description = "Removes the writes even if some of them may have been acknowledged.")
  private boolean acceptLoss;

  @Override
  public Integer call() throws IOException {
    var node = NodeConfig.load(config, terminal().environment(), settings);
    DirectoryOwner.check(node.dataDir());
    try (var skipper = new EntrySkipper(node, index)) {
      var plan = skipper.plan();
      if (plan == null) {
        if (output().json()) output().document(Json.fields().add("skipped", false));
        else output().line("This node has nothing to skip.");
        return ExitCode.OK;
      }
      if (plan.losesWrites() && !acceptLoss && !dryRun) {
        throw CommandFailure.refused(
            "writes in entry %d may have been acknowledged; list them with --dry-run, and add --accept-loss to remove them"
                .formatted(index));
      }
      print(plan, dryRun ? null : skipper.skip(plan));
      return ExitCode.OK;
    }
  }

  private void print(EntrySkipper.Plan plan, @Nullable Path saved) {
    List<String> removed = plan.removed().stream().map(RecoverSkipCommand::describe).toList();
    TermIndex next = plan.nextFailure();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("skipped", saved != null)
                  .add("term", plan.position().term())
                  .add("failure", plan.failure())
                  .add("removed", removed)
                  .add("may_lose_acknowledged_writes", plan.losesWrites())
                  .add("next_failing_index", next == null ? null : next.index()));
      return;
    }
    output().line("The entry at %s fails: %s".formatted(plan.position(), plan.failure()));
    output().line(saved == null ? "Would remove:" : "Removed:");
    (removed.isEmpty() ? List.of("all commands, which cannot be decoded") : removed)
        .forEach(command -> output().line("  " + command));
    output()
        .line(
            plan.losesWrites()
                ? "These writes may have been acknowledged, so removing them needs --accept-loss."
                : "None of these writes was acknowledged, if their leader failed in the same way.");
    if (saved != null) output().line("The original entry is in %s.".formatted(saved));
    if (next != null) output().line("Entry %d fails too; skip it next.".formatted(next.index()));
  }

  /** Describes a command by its kind, its user and the names that it uses, but not its values. */
  private static String describe(ProposedCommand proposed) {
    Operation operation = proposed.operation();
    if (operation.getKindCase() == Operation.KindCase.KIND_NOT_SET)
      return proposed.command().toString();
    String user = proposed.requester().user();
    return OperationInfo.name(operation)
        + OperationInfo.steps(operation).stream()
            .flatMap(step -> OperationInfo.of(step).targets().stream())
            .map(target -> " " + describe(target))
            .distinct()
            .collect(Collectors.joining(","))
        + (user.isEmpty() ? "" : " by user " + Bytes.utf8(user));
  }

  private static String describe(WriteTarget target) {
    String key = Bytes.copyOf(target.getKey()).toString();
    if (target.hasEnd()) return "[%s, %s)".formatted(key, Bytes.copyOf(target.getEnd()));
    if (target.getCollection().isEmpty()) return key;
    return target.getKey().isEmpty() ? target.getCollection() : target.getCollection() + "/" + key;
  }
}
