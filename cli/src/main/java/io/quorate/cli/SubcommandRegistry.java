package io.quorate.cli;

import io.quorate.cli.backup.BackupCommand;
import io.quorate.cli.bench.BenchCommand;
import io.quorate.cli.cluster.ElectionCommand;
import io.quorate.cli.cluster.FailoverCommand;
import io.quorate.cli.cluster.HealthCommand;
import io.quorate.cli.cluster.LeaderCommand;
import io.quorate.cli.cluster.MirrorCommand;
import io.quorate.cli.cluster.NodeCommand;
import io.quorate.cli.cluster.StatusCommand;
import io.quorate.cli.cluster.SwitchoverCommand;
import io.quorate.cli.data.CollectionCommand;
import io.quorate.cli.data.CompactCommand;
import io.quorate.cli.data.DocCommand;
import io.quorate.cli.data.KvCommand;
import io.quorate.cli.data.LeaseCommand;
import io.quorate.cli.data.LocksCommand;
import io.quorate.cli.data.ResolveCommand;
import io.quorate.cli.data.RollbackCommand;
import io.quorate.cli.data.ScrubCommand;
import io.quorate.cli.data.TxnCommand;
import io.quorate.cli.data.UsageCommand;
import io.quorate.cli.data.WatchCommand;
import io.quorate.cli.debug.DebugCommand;
import io.quorate.cli.drill.DrillCommand;
import io.quorate.cli.history.HistoryCommand;
import io.quorate.cli.load.ClientListCommand.ClientsCommand;
import io.quorate.cli.load.ClientListCommand.WatchesCommand;
import io.quorate.cli.load.TopCommand;
import io.quorate.cli.local.DownCommand;
import io.quorate.cli.local.NodeSubcommand.KillCommand;
import io.quorate.cli.local.NodeSubcommand.PauseCommand;
import io.quorate.cli.local.NodeSubcommand.ResumeCommand;
import io.quorate.cli.local.NodeSubcommand.StartCommand;
import io.quorate.cli.local.RestartCommand;
import io.quorate.cli.local.UpCommand;
import io.quorate.cli.lock.ElectCommand;
import io.quorate.cli.lock.LockCommand;
import io.quorate.cli.recover.RecoverCommand;
import io.quorate.cli.replication.ReplicationCommand;
import io.quorate.cli.security.AuthCommand;
import io.quorate.cli.security.CertsCommand;
import io.quorate.cli.security.RoleCommand;
import io.quorate.cli.security.TokenCommand;
import io.quorate.cli.security.UserCommand;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * The registry of top-level commands, in the order in which the help lists them. Only the command
 * named on the command line is instantiated, because picocli reads annotations by reflection, and
 * doing so for all commands would dominate the run time of a short command.
 */
final class SubcommandRegistry {
  private static final Map<String, Supplier<Object>> ALL = new LinkedHashMap<>();

  static {
    ALL.put("up", UpCommand::new);
    ALL.put("down", DownCommand::new);
    ALL.put("kill", KillCommand::new);
    ALL.put("pause", PauseCommand::new);
    ALL.put("resume", ResumeCommand::new);
    ALL.put("start", StartCommand::new);
    ALL.put("restart", RestartCommand::new);
    ALL.put("server", ServerCommand::new);
    ALL.put("config", ConfigCommand::new);
    ALL.put("kv", KvCommand::new);
    ALL.put("watch", WatchCommand::new);
    ALL.put("lease", LeaseCommand::new);
    ALL.put("lock", LockCommand::new);
    ALL.put("locks", LocksCommand::new);
    ALL.put("elect", ElectCommand::new);
    ALL.put("collection", CollectionCommand::new);
    ALL.put("doc", DocCommand::new);
    ALL.put("txn", TxnCommand::new);
    ALL.put("resolve", ResolveCommand::new);
    ALL.put("usage", UsageCommand::new);
    ALL.put("compact", CompactCommand::new);
    ALL.put("status", StatusCommand::new);
    ALL.put("health", HealthCommand::new);
    ALL.put("top", TopCommand::new);
    ALL.put("clients", ClientsCommand::new);
    ALL.put("watches", WatchesCommand::new);
    ALL.put("switchover", SwitchoverCommand::new);
    ALL.put("failover", FailoverCommand::new);
    ALL.put("leader", LeaderCommand::new);
    ALL.put("election", ElectionCommand::new);
    ALL.put("node", NodeCommand::new);
    ALL.put("replication", ReplicationCommand::new);
    ALL.put("mirror", MirrorCommand::new);
    ALL.put("scrub", ScrubCommand::new);
    ALL.put("recover", RecoverCommand::new);
    ALL.put("rollback", RollbackCommand::new);
    ALL.put("backup", BackupCommand::new);
    ALL.put("certs", CertsCommand::new);
    ALL.put("auth", AuthCommand::new);
    ALL.put("user", UserCommand::new);
    ALL.put("role", RoleCommand::new);
    ALL.put("token", TokenCommand::new);
    ALL.put("history", HistoryCommand::new);
    ALL.put("drill", DrillCommand::new);
    ALL.put("bench", BenchCommand::new);
    ALL.put("debug", DebugCommand::new);
    ALL.put("shell", ShellCommand::new);
    ALL.put("version", VersionCommand::new);
  }

  /**
   * The global options that may precede the command and take their value from the next argument.
   */
  private static final Set<String> OPTIONS_WITH_VALUE =
      Set.of(
          "-o",
          "--output",
          "--endpoints",
          "--timeout",
          "--data",
          "--region",
          "--cacert",
          "--tls-cert",
          "--tls-key",
          "--token-file");

  private SubcommandRegistry() {}

  /**
   * Registers only the subcommand named in the arguments. If the arguments name no known
   * subcommand, registers all subcommands, so that picocli can list them in the help or suggest a
   * correction.
   */
  static void addTo(CommandLine root, String... args) {
    var word = firstWord(args);
    if (word != null && ALL.containsKey(word)) {
      root.addSubcommand(ALL.get(word).get());
    } else {
      ALL.values().forEach(factory -> root.addSubcommand(factory.get()));
      root.addSubcommand(new CompletionCommand());
    }
  }

  static @Nullable String firstWord(String... args) {
    var words = Arrays.asList(args).iterator();
    while (words.hasNext()) {
      var word = words.next();
      if (!word.startsWith("-")) return word;
      if (OPTIONS_WITH_VALUE.contains(word) && words.hasNext()) words.next();
    }
    return null;
  }

  @Command(
      name = "generate-completion",
      description = "Prints a shell completion script for bash and zsh.",
      footer = {"", "Example:", "  source <(quorate generate-completion)"})
  static final class CompletionCommand extends Subcommand {
    @Override
    public Integer call() {
      output().text(AutoComplete.bash("quorate", spec().root().commandLine()));
      return ExitCode.OK;
    }
  }
}
