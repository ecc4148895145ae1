package io.quorate.cli;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate server}, which runs one node in the foreground. */
@Command(
    name = "server",
    description = {
      "Runs one node in the foreground.",
      "Any setting in the configuration file can be overridden with a QUORATE_* environment"
          + " variable or with --set. On SIGTERM, the node transfers leadership before it stops. On"
          + " SIGHUP, it reloads the log level and the TLS files.",
      "Without --config, --set or a variable that names a setting, it runs a single development"
          + " node on 127.0.0.1:7400, with its data in ./quorate-7400."
    },
    footer = {
      "",
      "Example:",
      "  quorate server --config /etc/quorate/node.yaml --set node.name=n1"
    })
final class ServerCommand extends Subcommand {
  @Option(names = "--config", paramLabel = "FILE", description = "YAML configuration file.")
  private @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Overrides a setting in the configuration file. May be repeated.")
  private Map<String, String> settings = new TreeMap<>();

  @Override
  public Integer call() {
    // Ignoring these options would start a node without the protection that the user asked for.
    for (var option : root().connectionOptions().keySet()) {
      if (!option.equals("--endpoints")) {
        throw usage(
            option
                + " does not apply to `server`; use settings such as tls.cert_path,"
                + " node.region and node.data_dir");
      }
    }
    // The launcher script applies the server's JVM options only if this command is the first word.
    if (!spec().root().commandLine().getParseResult().originalArgs().getFirst().equals("server")) {
      throw usage("`server` must be the first argument; put all options after it");
    }
    return io.quorate.server.Main.run(config, settings);
  }
}
