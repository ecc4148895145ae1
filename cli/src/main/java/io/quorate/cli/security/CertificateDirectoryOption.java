package io.quorate.cli.security;

import io.quorate.harness.local.CertificateDirectory;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/** The {@code --dir} option, which selects a directory of certificates. */
final class CertificateDirectoryOption {
  /** The name under which the previous CA is kept during a rotation. */
  static final String OLD_CA = "ca-old";

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Directory of the CA and the certificates (default: certs).")
  private Path path = Path.of("certs");

  CertificateDirectory directory() {
    return new CertificateDirectory(path.toAbsolutePath().normalize());
  }

  /** Returns the node and client certificates that have a key file, by name. */
  Map<String, X509Certificate> issued() throws IOException {
    var issued = new TreeMap<String, X509Certificate>();
    try (var keys = Files.newDirectoryStream(path, "*-key.pem")) {
      for (var key : keys) {
        var name = key.getFileName().toString().replaceFirst("-key\\.pem$", "");
        if (!name.equals(CertificateDirectory.CA) && !name.equals(OLD_CA)) {
          issued.put(name, Pem.readCertificates(directory().certificate(name)).getFirst());
        }
      }
    }
    return issued;
  }
}
