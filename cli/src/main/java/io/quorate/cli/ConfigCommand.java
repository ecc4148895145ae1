package io.quorate.cli;

import io.quorate.cli.debug.ConfigShowCommand;
import io.quorate.cli.debug.LogLevelCommand;
import io.quorate.client.QuorateException;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.ConfigExplainer;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.WriteRate;
import io.quorate.server.security.CertificateExpiry;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.TlsConfigException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Groups the {@code quorate config} subcommands, which inspect a node's configuration. */
@Command(
    name = "config",
    description = "Inspects the configuration, and changes the log level.",
    subcommands = {
      ConfigCommand.ConfigExplainCommand.class,
      ConfigShowCommand.class,
      LogLevelCommand.class
    })
final class ConfigCommand extends CommandGroup {

  @Command(
      name = "explain",
      description = {
        "Shows the effective settings and the source of each value.",
        "These are the settings with which a node would start. For running nodes, use `quorate"
            + " config show`.",
        "Also shows the resulting failure detection time, the number of failures tolerated, and the"
            + " longest outage that the retained log covers. Checks the TLS files as the node does"
            + " at startup, and hides values that may contain credentials.",
        "If the configured node is running, or if --endpoints or --data selects a cluster, the"
            + " outage is computed from the write rate during one second. Otherwise 1 MiB/s is"
            + " assumed."
      },
      footer = {"", "Example:", "  quorate config explain --config quorate.yaml --set preset=wan"})
  static final class ConfigExplainCommand extends Subcommand {
    private static final int CONNECT_TIMEOUT_MS = 300;

    @Option(names = "--config", paramLabel = "FILE", description = "YAML configuration file.")
    private @Nullable Path config;

    @Option(
        names = "--set",
        paramLabel = "KEY=VALUE",
        description = "Overrides a setting in the configuration file. May be repeated.")
    private Map<String, String> settings = new TreeMap<>();

    @Override
    public Integer call() throws InterruptedException {
      var rate = writeRate(NodeConfig.load(config, System.getenv(), settings));
      if (output().json()) {
        var report = ConfigExplainer.explainJson(config, System.getenv(), settings, rate);
        var certificates = report.putArray("certificates");
        for (var certificate : checkCertificates()) {
          certificates
              .addObject()
              .put("purpose", certificate.purpose())
              .put("subject", certificate.subject())
              .put("expires_ms", certificate.expires().toEpochMilli());
        }
        output().line(report.toString());
      } else {
        output()
            .text(
                ConfigExplainer.explain(config, System.getenv(), settings, rate).stripTrailing()
                    + "\n");
        for (var certificate : checkCertificates()) {
          output()
              .line(
                  "           The %s certificate %s is valid until %s."
                      .formatted(
                          certificate.purpose(), certificate.subject(), certificate.expires()));
        }
      }
      return ExitCode.OK;
    }

    private WriteRate writeRate(NodeConfig node) throws InterruptedException {
      var isSelected = root().hasDataOption() || root().explicitEndpoints().isPresent();
      if (!isSelected && !isListening(node)) return WriteRate.ASSUMED;
      var endpoints = isSelected ? root().endpoints() : List.of(node.grpcAddress());
      String problem;
      try (var client = root().clientBuilder(endpoints).build()) {
        var rate = WriteRateSampler.sample(client.admin());
        if (rate.isPresent()) return rate.get();
        problem = "the cluster has no stable leader";
      } catch (QuorateException | IllegalArgumentException e) {
        problem = String.valueOf(e.getMessage());
      }
      output().note("cannot measure the present write rate: " + problem);
      return WriteRate.ASSUMED;
    }

    /** Checks the port first, because a client would retry a stopped node until its timeout. */
    private static boolean isListening(NodeConfig node) {
      try (var socket = new Socket()) {
        socket.connect(
            new InetSocketAddress(node.advertiseHost(), node.get(NetworkSettings.GRPC_PORT)),
            CONNECT_TIMEOUT_MS);
        return true;
      } catch (IOException e) {
        return false;
      }
    }

    private List<CertificateExpiry> checkCertificates() {
      try {
        return TransportSecurity.load(NodeConfig.load(config, System.getenv(), settings))
            .expiries();
      } catch (TlsConfigException e) {
        throw new ConfigException(List.of(String.valueOf(e.getMessage())));
      }
    }
  }
}
