package io.quorate.cli.security;

import static io.quorate.cli.security.CertificateDirectoryOption.OLD_CA;
import static io.quorate.harness.local.CertificateDirectory.CA;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.NumberArguments;
import io.quorate.cli.Subcommand;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "rotate-ca",
    description = {
      "Replaces the CA in three steps, without downtime.",
      "1. rotate-ca creates a new CA and makes ca.pem a bundle of both CAs. The old CA is kept as"
          + " ca-old.pem and ca-old-key.pem. Copy ca.pem to all nodes and clients.",
      "2. `certs create --renew` issues the certificates again with the new CA. Copy them.",
      "3. rotate-ca --finish removes the old CA from ca.pem and deletes its files. Copy ca.pem"
          + " again."
    },
    footer = {
      "",
      "Example:",
      "  quorate certs rotate-ca",
      "  quorate certs create --renew",
      "  quorate certs rotate-ca --finish"
    })
final class CertsRotateCaCommand extends Subcommand {
  @Mixin private CertificateDirectoryOption dir = new CertificateDirectoryOption();

  @Option(
      names = "--finish",
      description =
          "Stops trusting the old CA. Rejected while a certificate in the directory depends on it.")
  private boolean finish;

  @Option(
      names = "--ca-ttl",
      paramLabel = "DURATION",
      description = "Lifetime of the new CA (default: 3650d).")
  @InRange(max = 36_500 * NumberArguments.DAY_MS)
  private Duration caTtl = CertificateDirectory.CA_LIFETIME;

  @Override
  public Integer call() throws IOException {
    var directory = dir.directory();
    var current = directory.authority().root();
    var message = finish ? finish(directory, current) : begin(directory, current);
    if (output().json()) {
      var trusted = Pem.readCertificates(directory.ca()).stream().map(CertificateSummary::new);
      output()
          .document(
              Json.fields()
                  .add("ca_path", directory.ca().toString())
                  .add("trusted", trusted.map(CertificateSummary::json).toList()));
    } else {
      output().line(message);
    }
    return ExitCode.OK;
  }

  private String begin(CertificateDirectory directory, CertifiedKey current) throws IOException {
    if (directory.contains(OLD_CA)
        && !directory.read(OLD_CA).certificate().equals(current.certificate())) {
      throw CommandFailure.refused(
          "a CA rotation is already in progress in %s; complete it with --finish first"
              .formatted(directory.path()));
    }
    // Nodes recognize each other by their organization, so the new CA must keep it.
    var organizations = Certificates.organizations(current.certificate());
    if (organizations.size() != 1) {
      throw CommandFailure.failed(
          "the CA in %s must have exactly one organization (O); found %s"
              .formatted(directory.ca(), organizations));
    }
    var next =
        CertificateAuthority.create(organizations.getFirst(), Instant.now().plus(caTtl)).root();
    var bundle = new ArrayList<>(next.chain());
    bundle.addAll(current.chain());
    directory.write(OLD_CA, current);
    directory.write(CA, new CertifiedKey(next.key(), bundle));
    return """
    Created the CA %s. %s now contains the new and the old CA.
    Copy it to all nodes and clients, then run: quorate certs create --dir %s --renew\
    """
        .formatted(next, directory.ca(), directory.path());
  }

  private String finish(CertificateDirectory directory, CertifiedKey current) throws IOException {
    if (!directory.contains(OLD_CA)) {
      throw CommandFailure.failed("no CA rotation is in progress in " + directory.path());
    }
    var issuer = current.certificate().getSubjectX500Principal();
    var outdated =
        dir.issued().entrySet().stream()
            .filter(issued -> !issued.getValue().getIssuerX500Principal().equals(issuer))
            .map(Map.Entry::getKey)
            .toList();
    if (!outdated.isEmpty()) {
      throw CommandFailure.refused(
          "the certificates of %s still depend on the old CA; renew them with `quorate certs create --renew`, or delete them"
              .formatted(String.join(", ", outdated)));
    }
    directory.write(CA, new CertifiedKey(current.key(), List.of(current.certificate())));
    Files.deleteIfExists(directory.key(OLD_CA));
    Files.deleteIfExists(directory.certificate(OLD_CA));
    return "%s now contains only the CA %s. Copy it to all nodes and clients."
        .formatted(directory.ca(), current);
  }
}
