package io.quorate.cli;

import io.quorate.server.config.ConfigExplainer;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Groups the {@code quorate config} subcommands, which inspect a node's configuration. */
@Command(
    name = "config",
    description = "Inspects a node's configuration.",
    subcommands = ConfigCommand.ConfigExplainCommand.class)
final class ConfigCommand extends CommandGroup {

  @Command(
      name = "explain",
      description = {
        "Shows the effective settings and the source of each value.",
        "Also shows the resulting failure detection time, the number of failures tolerated, and the"
            + " longest outage that the retained log covers."
      },
      footer = {"", "Example:", "  quorate config explain --config quorate.yaml --set preset=wan"})
  static final class ConfigExplainCommand extends Subcommand {
    @Option(names = "--config", paramLabel = "FILE", description = "YAML configuration file.")
    private @Nullable Path config;

    @Option(
        names = "--set",
        paramLabel = "KEY=VALUE",
        description = "Overrides a setting in the configuration file. May be repeated.")
    private Map<String, String> settings = new TreeMap<>();

    @Override
    public Integer call() {
      if (output().json()) {
        output().line(ConfigExplainer.explainJson(config, settings).strip());
      } else {
        output().text(ConfigExplainer.explain(config, settings).stripTrailing() + "\n");
      }
      return ExitCode.OK;
    }
  }
}
