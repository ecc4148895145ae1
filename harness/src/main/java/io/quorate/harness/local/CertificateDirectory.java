package io.quorate.harness.local;

import io.quorate.client.TlsOptions;
import io.quorate.harness.HarnessException;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;

/**
 * A directory with a CA and the certificates that it has issued, as {@code quorate certs create}
 * and {@code quorate up --tls} write it. Each pair is stored as {@code NAME.pem} and {@code
 * NAME-key.pem}. During a CA rotation, {@code ca.pem} lists the signing CA and then its
 * predecessor.
 */
public record CertificateDirectory(Path path) {
  /** The name of the CA's files. */
  public static final String CA = "ca";

  /** The user that has the admin role in a new cluster. */
  public static final String ADMIN = "admin";

  /** The default lifetime of a CA. */
  public static final Duration CA_LIFETIME = Duration.ofDays(3_650);

  public Path ca() {
    return certificate(CA);
  }

  public Path certificate(String name) {
    return path.resolve(name + ".pem");
  }

  public Path key(String name) {
    return path.resolve(name + "-key.pem");
  }

  /** Returns whether either file of a pair exists. */
  public boolean contains(String name) {
    return Files.exists(certificate(name)) || Files.exists(key(name));
  }

  public CertifiedKey read(String name) {
    return CertifiedKey.load(certificate(name), key(name));
  }

  /** Writes a pair, replacing any existing files. Only the owner can read the key. */
  public void write(String name, CertifiedKey pair) throws IOException {
    Files.createDirectories(path);
    pair.write(certificate(name), key(name));
  }

  /** Returns the CA that signs new certificates. */
  public CertificateAuthority authority() {
    var root = read(CA);
    if (root.certificate().getBasicConstraints() < 0) {
      throw HarnessException.failed("the first certificate in " + ca() + " is not a CA");
    }
    return new CertificateAuthority(root);
  }

  /** Returns the options with which a client trusts this CA and authenticates as a user. */
  public TlsOptions clientOptions(String user) {
    return TlsOptions.trusting(ca()).withClientCertificate(certificate(user), key(user));
  }

  /** Returns a context for HTTPS clients that trusts this CA and presents the named certificate. */
  public SSLContext sslContext(String name) {
    return NodeHttpClient.sslContext(read(name), TrustAnchors.load(ca()));
  }

  /** Returns the settings with which a node uses its certificate, by dotted configuration key. */
  public Map<String, String> nodeSettings(String node) {
    var settings = new LinkedHashMap<String, String>();
    settings.put("tls.cert_path", certificate(node).toString());
    settings.put("tls.key_path", key(node).toString());
    settings.put("tls.ca_path", ca().toString());
    return settings;
  }

  /**
   * Creates whichever of the CA, the administrator's certificate and the nodes' certificates do not
   * exist yet. The certificates last as long as the CA, which suits development clusters.
   *
   * @param nodes the host names and addresses of each node, by node name
   */
  public void createMissing(String cluster, Map<String, List<String>> nodes) throws IOException {
    if (!contains(CA)) {
      write(CA, CertificateAuthority.create(cluster, Instant.now().plus(CA_LIFETIME)).root());
    }
    if (contains(ADMIN) && nodes.keySet().stream().allMatch(this::contains)) return;
    var authority = authority();
    var expires = authority.root().certificate().getNotAfter().toInstant();
    if (!contains(ADMIN)) write(ADMIN, authority.issueClient(ADMIN, expires));
    for (var node : nodes.entrySet()) {
      if (!contains(node.getKey())) {
        write(node.getKey(), authority.issueNode(node.getKey(), node.getValue(), expires));
      }
    }
  }

  /**
   * Creates a mirror's certificate unless it exists. The CA must exist, and the certificate lasts
   * as long as the CA.
   *
   * @param hosts the mirror's host names and addresses
   */
  public void createMissingMirror(String name, List<String> hosts) throws IOException {
    if (contains(name)) return;
    var authority = authority();
    var expires = authority.root().certificate().getNotAfter().toInstant();
    write(name, authority.issueMirror(name, hosts, expires));
  }
}
