package io.quorate.cli;

import io.quorate.cli.backup.BackupCommand;
import io.quorate.cli.bench.BenchCommand;
import io.quorate.cli.cluster.FailoverCommand;
import io.quorate.cli.cluster.LeaderCommand;
import io.quorate.cli.cluster.NodeCommand;
import io.quorate.cli.cluster.StatusCommand;
import io.quorate.cli.data.CollectionCommand;
import io.quorate.cli.data.DocCommand;
import io.quorate.cli.data.KvCommand;
import io.quorate.cli.data.LeaseCommand;
import io.quorate.cli.data.ResolveCommand;
import io.quorate.cli.data.RollbackCommand;
import io.quorate.cli.data.ScrubCommand;
import io.quorate.cli.data.TxnCommand;
import io.quorate.cli.data.UsageCommand;
import io.quorate.cli.data.WatchCommand;
import io.quorate.cli.debug.DebugCommand;
import io.quorate.cli.drill.DrillCommand;
import io.quorate.cli.load.TopCommand;
import io.quorate.cli.local.DownCommand;
import io.quorate.cli.local.KillCommand;
import io.quorate.cli.local.RestartCommand;
import io.quorate.cli.local.UpCommand;
import io.quorate.cli.lock.LockCommand;
import io.quorate.cli.recover.RecoverCommand;
import io.quorate.cli.replication.ReplicationCommand;
import io.quorate.cli.security.AuthCommand;
import io.quorate.cli.security.CertsCommand;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help;

/**
 * The registry of top-level commands, in the order in which the help lists them. Only the command
 * named on the command line is instantiated, because picocli reads annotations by reflection, and
 * doing so for all commands would dominate the run time of a short command.
 */
final class SubcommandRegistry {
  private static final Map<String, Supplier<Object>> ALL = new LinkedHashMap<>();

  /** The headings of the help, by the name of the first command below each. */
  private static final Map<String, String> HEADINGS = new HashMap<>();

  static {
    HEADINGS.put("up", "Run nodes");
    ALL.put("up", UpCommand::new);
    ALL.put("down", DownCommand::new);
    ALL.put("kill", KillCommand::new);
    ALL.put("restart", RestartCommand::new);
    ALL.put("server", ServerCommand::new);
    ALL.put("config", ConfigCommand::new);
    HEADINGS.put("kv", "Read and write data");
    ALL.put("kv", KvCommand::new);
    ALL.put("watch", WatchCommand::new);
    ALL.put("lease", LeaseCommand::new);
    ALL.put("lock", LockCommand::new);
    ALL.put("collection", CollectionCommand::new);
    ALL.put("doc", DocCommand::new);
    ALL.put("txn", TxnCommand::new);
    ALL.put("resolve", ResolveCommand::new);
    HEADINGS.put("status", "Monitor the cluster");
    ALL.put("status", StatusCommand::new);
    ALL.put("top", TopCommand::new);
    ALL.put("usage", UsageCommand::new);
    ALL.put("debug", DebugCommand::new);
    HEADINGS.put("leader", "Change leadership and membership");
    ALL.put("leader", LeaderCommand::new);
    ALL.put("failover", FailoverCommand::new);
    ALL.put("node", NodeCommand::new);
    ALL.put("replication", ReplicationCommand::new);
    HEADINGS.put("backup", "Back up and repair");
    ALL.put("backup", BackupCommand::new);
    ALL.put("scrub", ScrubCommand::new);
    ALL.put("recover", RecoverCommand::new);
    ALL.put("rollback", RollbackCommand::new);
    HEADINGS.put("certs", "Secure the cluster");
    ALL.put("certs", CertsCommand::new);
    ALL.put("auth", AuthCommand::new);
    HEADINGS.put("drill", "Test the cluster");
    ALL.put("drill", DrillCommand::new);
    ALL.put("bench", BenchCommand::new);
    HEADINGS.put("shell", "Other commands");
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

  /** Lists the registered subcommands for the help: one line each, grouped by task. */
  static String commandList(Help help) {
    var text = new StringBuilder();
    help.subcommands()
        .forEach((name, command) -> {
          if (HEADINGS.containsKey(name)) text.append("\n" + HEADINGS.get(name) + ":\n");
          var summary = command.commandSpec().usageMessage().description()[0];
          text.append("  %-12s %s\n".formatted(name, summary));
        });
    return text.toString();
  }
}
