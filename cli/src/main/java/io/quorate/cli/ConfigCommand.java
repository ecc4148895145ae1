package io.quorate.cli;

import io.quorate.server.config.ConfigException;
import io.quorate.server.config.ConfigExplainer;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.security.CertificateExpiry;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.TlsConfigException;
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
    description = "Inspects a node's configuration.",
    subcommands = ConfigCommand.ConfigExplainCommand.class)
final class ConfigCommand extends CommandGroup {

  @Command(
      name = "explain",
      description = {
        "Shows the effective settings and the source of each value.",
        "Also shows the resulting failure detection time, the number of failures tolerated, and the"
            + " longest outage that the retained log covers. Checks the TLS files as the node does"
            + " at startup, and hides values that may contain credentials."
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
        var report = ConfigExplainer.explainJson(config, settings);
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
        output().text(ConfigExplainer.explain(config, settings).stripTrailing() + "\n");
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
