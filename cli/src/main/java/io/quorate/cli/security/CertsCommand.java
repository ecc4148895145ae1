package io.quorate.cli.security;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.tls.Pem;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "certs",
    description = "Creates, renews and inspects TLS certificates.",
    subcommands = {
      CertsCreateCommand.class,
      CertsRotateCaCommand.class,
      CertsCommand.CertsShowCommand.class
    })
public final class CertsCommand extends CommandGroup {

  @Command(
      name = "show",
      description =
          "Shows the subject, hosts, usages and expiry of each certificate in a PEM file.",
      footer = {"", "Example:", "  quorate certs show certs/n1.pem"})
  static final class CertsShowCommand extends Subcommand {
    @Parameters(paramLabel = "FILE", description = "PEM file with one or more certificates.")
    private Path file = Path.of("");

    @Override
    public Integer call() {
      var all = Pem.readCertificates(file).stream().map(CertificateSummary::new).toList();
      if (output().json()) {
        output().document(all.stream().map(CertificateSummary::json).toList());
      } else {
        output().text(String.join("\n", all.stream().map(CertificateSummary::text).toList()));
      }
      return ExitCode.OK;
    }
  }
}
