package io.quorate.cli;

import io.quorate.client.TlsOptions;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The global options that turn TLS on and select the caller's credentials. Secrets are accepted
 * only as files, because other users of a machine can read a process's arguments.
 */
final class SecurityOptions {
  private static final String CACERT = "QUORATE_CACERT";
  private static final String CLIENT_CERT = "QUORATE_CLIENT_CERT";
  private static final String CLIENT_KEY = "QUORATE_CLIENT_KEY";
  static final String TOKEN_FILE = "QUORATE_TOKEN_FILE";

  @Option(
      names = "--tls",
      scope = ScopeType.INHERIT,
      description =
          "Connects with TLS. Implied by --cacert, --tls-cert, --token-file and https:// endpoints."
              + " With `up`, secures the local cluster.")
  private boolean tls;

  @Option(
      names = "--cacert",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description =
          "PEM file with the CAs to trust (default: $"
              + CACERT
              + ", the CA of the local cluster, or the JDK's CAs).")
  private @Nullable Path caFile;

  @Option(
      names = "--tls-cert",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "PEM file with the client certificate (default: $" + CLIENT_CERT + ").")
  private @Nullable Path certificateFile;

  @Option(
      names = "--tls-key",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "PEM file with the client certificate's key (default: $" + CLIENT_KEY + ").")
  private @Nullable Path keyFile;

  @Option(
      names = "--token-file",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description =
          "File with a bearer token, which takes precedence over a certificate (default: $"
              + TOKEN_FILE
              + ").")
  private @Nullable Path tokenFile;

  boolean tls() {
    return tls;
  }

  /** Returns the file options that were specified, by option name. */
  Map<String, Path> files() {
    var files = new LinkedHashMap<String, Path>();
    if (caFile != null) files.put("--cacert", caFile);
    if (certificateFile != null) files.put("--tls-cert", certificateFile);
    if (keyFile != null) files.put("--tls-key", keyFile);
    if (tokenFile != null) files.put("--token-file", tokenFile);
    return files;
  }

  /**
   * Selects the options and credentials. The local administrator's certificate is used only if the
   * user has chosen neither credentials nor a CA, so it is presented only to nodes that the local
   * CA has certified.
   *
   * @param https whether the endpoints ask for TLS
   * @param local the administrator's options, if the endpoints are those of a secured local cluster
   */
  ConnectionSecurity resolve(
      Map<String, String> environment, boolean https, Optional<TlsOptions> local) {
    var ca = file(caFile, CACERT, environment);
    var certificate = file(certificateFile, CLIENT_CERT, environment);
    var key = file(keyFile, CLIENT_KEY, environment);
    var token = file(tokenFile, TOKEN_FILE, environment);
    if (certificate.isPresent() != key.isPresent()) {
      throw invalid(
          "--tls-cert (or %s) and --tls-key (or %s) must be specified together"
              .formatted(CLIENT_CERT, CLIENT_KEY));
    }
    if (ca.isEmpty() && certificate.isEmpty() && token.isEmpty()) {
      var implied = Optional.of(TlsOptions.systemRoots()).filter(_ -> tls || https);
      return new ConnectionSecurity(local.or(() -> implied), Optional.empty());
    }
    var options =
        ca.or(() -> local.flatMap(TlsOptions::caFile))
            .map(TlsOptions::trusting)
            .orElseGet(TlsOptions::systemRoots);
    if (certificate.isPresent()) {
      options = options.withClientCertificate(certificate.get(), key.orElseThrow());
    }
    return new ConnectionSecurity(Optional.of(options), token);
  }

  private static Optional<Path> file(
      @Nullable Path option, String variable, Map<String, String> environment) {
    var name = option != null ? option.toString() : environment.get(variable);
    if (name == null) return Optional.empty();
    if (name.isBlank()) throw invalid(variable + " is empty; set it to a file name, or unset it");
    // Do not let an error message about a missing file repeat a secret.
    if (name.matches("(?s)qt_\\w{16}_.*|.*-----BEGIN .*")) {
      throw invalid(variable + " and its option take the name of a file, not its contents");
    }
    return Optional.of(Path.of(name));
  }

  private static CommandFailure invalid(String message) {
    return CommandFailure.usage(message);
  }
}
