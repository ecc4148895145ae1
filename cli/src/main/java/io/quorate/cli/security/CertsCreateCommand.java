package io.quorate.cli.security;

import static io.quorate.harness.local.CertificateDirectory.ADMIN;
import static io.quorate.harness.local.CertificateDirectory.CA;

import com.google.common.net.InetAddresses;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.NumberArguments;
import io.quorate.cli.Subcommand;
import io.quorate.command.Limits;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code quorate certs create}. All checks run before the first file is written. */
@Command(
    name = "create",
    description = {
      "Creates node, mirror and client certificates, and a CA if the directory has none.",
      "Writes ca.pem and ca-key.pem, and NAME.pem and NAME-key.pem for each certificate. Only the"
          + " owner can read the keys. Nodes and clients do not need ca-key.pem; keep it offline.",
      "An existing CA is never replaced; see `quorate certs rotate-ca`. An existing certificate is"
          + " replaced only with --renew."
    },
    footer = {
      "",
      "Examples:",
      "  quorate certs create --node n1=db1.example.com,10.0.0.1 --node n2=db2.example.com",
      "  quorate certs create --mirror m1=mirror1.example.com",
      "  quorate certs create --client orders --ttl 90d",
      "  quorate certs create --renew"
    })
final class CertsCreateCommand extends Subcommand {
  private static final Pattern RESERVED = Pattern.compile("(?i)ca|ca-old|.*-key");
  private static final Pattern DNS_NAME =
      Pattern.compile("(?i)(?=.{1,253}$)(?![0-9.]+$)(\\*\\.)?[\\w-]{1,63}(\\.[\\w-]{1,63})*");

  @Mixin private CertificateDirectoryOption dir = new CertificateDirectoryOption();

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description =
          "Cluster name, which becomes the organization (O) of all certificates (default: that of"
              + " the existing CA, or quorate).")
  private @Nullable String cluster;

  @Option(
      names = "--node",
      paramLabel = "NAME=HOST[,HOST]",
      description =
          "Creates a certificate for the node with this node.name. List its advertise_host and"
              + " every other DNS name or IP address that clients use. May be repeated.")
  private List<String> nodes = new ArrayList<>();

  @Option(
      names = "--mirror",
      paramLabel = "NAME[=HOST[,HOST]]",
      description =
          "Creates a certificate for the mirror with this node.name, which can read the cluster's"
              + " log but cannot act as a member or a user (default host: NAME). May be repeated.")
  private List<String> mirrors = new ArrayList<>();

  @Option(
      names = "--client",
      paramLabel = "USER",
      description =
          "Creates a client certificate for this user. May be repeated (default: admin, if the CA"
              + " is new).")
  private List<String> clients = new ArrayList<>();

  @Option(
      names = "--renew",
      description =
          "Replaces existing certificates and their keys. Without other names, renews every"
              + " certificate in the directory with the same names and hosts.")
  private boolean renew;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "Lifetime of the certificates, at most that of the CA (default: 365d).")
  @InRange(max = 36_500 * NumberArguments.DAY_MS)
  private Duration ttl = Duration.ofDays(365);

  @Option(
      names = "--ca-ttl",
      paramLabel = "DURATION",
      description = "Lifetime of a new CA (default: 3650d).")
  @InRange(max = 36_500 * NumberArguments.DAY_MS)
  private Duration caTtl = CertificateDirectory.CA_LIFETIME;

  /**
   * A certificate to issue.
   *
   * @param hosts the hosts of a node or mirror, or empty for a client
   */
  private record Request(String commonName, List<String> hosts, boolean mirror) {
    CertifiedKey issue(CertificateAuthority authority, Instant expires) {
      if (hosts.isEmpty()) return authority.issueClient(commonName, expires);
      return mirror
          ? authority.issueMirror(commonName, hosts, expires)
          : authority.issueNode(commonName, hosts, expires);
    }
  }

  /** The certificates to issue, by file name. */
  private final Map<String, Request> requests = new LinkedHashMap<>();

  @Override
  public Integer call() throws IOException {
    var directory = dir.directory();
    var newCa = !directory.contains(CA);
    if (newCa && renew) throw usage("there is no CA in " + directory.path() + " to renew from");
    collectRequests(newCa);
    requests.forEach((name, request) -> requireReplaceable(directory, name, request));
    var authority = newCa ? newAuthority() : existingAuthority(directory);
    var caExpires = new CertificateSummary(authority.root().certificate()).expires();
    var expires = Collections.min(List.of(Instant.now().plus(ttl), caExpires));
    var pairs = new LinkedHashMap<String, CertifiedKey>();
    if (newCa) pairs.put(CA, authority.root());
    requests.forEach((name, request) -> pairs.put(name, request.issue(authority, expires)));
    for (var pair : pairs.entrySet()) directory.write(pair.getKey(), pair.getValue());
    if (newCa) {
      output()
          .note(
              "Created a new CA. To issue certificates for an existing cluster, set --dir to the"
                  + " directory of its CA instead.");
    }
    if (expires.equals(caExpires)) {
      output().note("The certificates expire together with the CA, at " + caExpires + ".");
    }
    report(directory, pairs);
    return ExitCode.OK;
  }

  private void collectRequests(boolean newCa) throws IOException {
    for (var node : nodes) {
      var parts = node.split("=", 2);
      if (parts.length < 2) throw usage("--node must be NAME=HOST[,HOST]; found '" + node + "'");
      add(parts[0], List.of(parts[1].split(",", -1)), false);
    }
    for (var mirror : mirrors) {
      var parts = mirror.split("=", 2);
      add(parts[0], List.of(parts[parts.length - 1].split(",", -1)), true);
    }
    (newCa && clients.isEmpty() ? List.of(ADMIN) : clients)
        .forEach(user -> add(user, List.of(), false));
    if (requests.isEmpty() && renew) {
      dir.issued().forEach((name, old) -> requests.put(name, renewal(name, old)));
    }
    if (requests.isEmpty()) {
      throw usage(
          dir.directory().path()
              + " already has a CA; name a certificate with --node, --mirror or --client");
    }
  }

  private Request renewal(String name, X509Certificate old) {
    List<String> hosts = Certificates.allowsServerAuth(old) ? Certificates.hosts(old) : List.of();
    var mirror = Certificates.isMirror(old);
    if (!hosts.isEmpty() && !mirror && !Certificates.units(old).contains(Certificates.NODE_UNIT)) {
      throw CommandFailure.refused(
          "%s comes from another tool, and could belong to a node or a client, so nothing was written; renew it with --node or --client, or move it to another directory"
              .formatted(dir.directory().certificate(name)));
    }
    return new Request(Certificates.commonName(old).orElse(name), hosts, mirror);
  }

  private void add(String name, List<String> hosts, boolean mirror) {
    if (!Limits.USER_NAME.matcher(name).matches() || (name.contains(":") && !hosts.isEmpty())) {
      throw usage(
          "a name must be 1 to 64 letters, digits, '.', '_', '-' or '@', and a client's may contain ':' unless it starts with node: or mirror:; found '%s'"
              .formatted(name));
    }
    if (RESERVED.matcher(name).matches()) {
      throw usage("the name '" + name + "' would collide with the file of a CA or a key");
    }
    for (var host : hosts) {
      if (host.contains("%")
          || !(InetAddresses.isInetAddress(host) || DNS_NAME.matcher(host).matches())) {
        throw usage("'%s' is not a DNS name or an IP address without a port".formatted(host));
      }
    }
    // File names that differ only in case are the same file on macOS.
    if (requests.keySet().stream().anyMatch(name::equalsIgnoreCase)) {
      throw usage("the name '" + name + "' is given twice");
    }
    requests.put(
        name,
        new Request(name, hosts.stream().map(h -> h.toLowerCase(Locale.ROOT)).toList(), mirror));
  }

  private void requireReplaceable(CertificateDirectory directory, String name, Request request) {
    if (!directory.contains(name)) return;
    var file = directory.certificate(name);
    if (!renew) {
      throw CommandFailure.refused(
          (Files.exists(file) ? file : directory.key(name))
              + " already exists, so nothing was written; use --renew to replace it");
    }
    if (Files.exists(file)
        && request.hosts().isEmpty()
        && Certificates.units(Pem.readCertificates(file).getFirst())
            .contains(Certificates.NODE_UNIT)) {
      throw CommandFailure.refused(
          file
              + " belongs to a node; renew it with --node or --mirror, or choose another user"
              + " name");
    }
  }

  private CertificateAuthority newAuthority() {
    return CertificateAuthority.create(
        cluster == null ? "quorate" : cluster, Instant.now().plus(caTtl));
  }

  private CertificateAuthority existingAuthority(CertificateDirectory directory) {
    var authority = directory.authority();
    var certificate = authority.root().certificate();
    var organizations = Certificates.organizations(certificate);
    if (cluster != null && !organizations.contains(cluster)) {
      throw usage(
          "the CA in %s belongs to cluster \"%s\", not \"%s\"; use --dir to choose another directory"
              .formatted(directory.path(), String.join(", ", organizations), cluster));
    }
    var expires = new CertificateSummary(certificate).expires();
    if (expires.isBefore(Instant.now())) {
      throw CommandFailure.failed(
          "the CA in %s expired at %s; replace it with `quorate certs rotate-ca`"
              .formatted(directory.path(), expires));
    }
    return authority;
  }

  private void report(CertificateDirectory directory, Map<String, CertifiedKey> pairs) {
    var table = new Table("NAME", "KIND", "HOSTS", "EXPIRES", "FILES");
    var created = new ArrayList<Json.Fields>();
    var usage = new LinkedHashMap<String, String>();
    pairs.forEach((name, pair) -> {
      var summary = new CertificateSummary(pair.certificate());
      var hosts = Certificates.hosts(pair.certificate());
      var kind =
          name.equals(CA)
              ? "ca"
              : hosts.isEmpty()
                  ? "client"
                  : Certificates.isMirror(pair.certificate()) ? "mirror" : "node";
      var certificate = directory.certificate(name);
      var key = directory.key(name);
      table.row(
          name,
          kind,
          hosts.isEmpty() ? "-" : String.join(",", hosts),
          summary.expires(),
          certificate.getFileName() + " " + key.getFileName());
      created.add(
          Json.fields()
              .add("name", name)
              .add("kind", kind)
              .add("cert_path", certificate.toString())
              .add("key_path", key.toString())
              .addAll(summary.json()));
      if (!name.equals(CA)) usage.putIfAbsent(kind, howToUse(directory, name, hosts.isEmpty()));
    });
    if (output().json()) {
      output()
          .document(
              Json.fields().add("ca_path", directory.ca().toString()).add("certificates", created));
    } else {
      output().line("Wrote to " + directory.path() + ":");
      output().text(table + String.join("", usage.values()));
    }
  }

  private static String howToUse(CertificateDirectory directory, String name, boolean client) {
    var template =
        client
            ? """

            To use the CLI as %s:
              export QUORATE_CLIENT_CERT=%s
              export QUORATE_CLIENT_KEY=%s
              export QUORATE_CACERT=%s
            """
            : """

            Settings for node %s (each node uses its own pair):
              tls:
                cert_path: %s
                key_path: %s
                ca_path: %s
              auth:
                required: true
            """;
    return template.formatted(
        name, directory.certificate(name), directory.key(name), directory.ca());
  }
}
