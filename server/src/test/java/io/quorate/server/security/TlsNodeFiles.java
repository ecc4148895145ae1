package io.quorate.server.security;

import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.TlsMode;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The certificate files and settings of one node in a test of the network ports. */
public final class TlsNodeFiles {
  public static final Instant EXPIRY = Instant.parse("2099-01-01T00:00:00Z");
  public static final List<String> LOOPBACK = List.of("127.0.0.1");

  private final String name;
  private final Path directory;
  private final Map<String, String> settings = new HashMap<>();

  /** Issues a node certificate. */
  public TlsNodeFiles(Path parent, String name, CertificateAuthority ca) throws IOException {
    this.name = name;
    this.directory = Files.createTempDirectory(parent, name);
    renew(ca);
    set("node.name", name).set("node.data_dir", directory.resolve("data"));
    set("election.warm_up", false).set("disk.ballast_bytes", 0).set("tls.reload_interval", "100ms");
  }

  public static CertificateAuthority newCa() {
    return CertificateAuthority.create("test", EXPIRY);
  }

  public TlsNodeFiles set(String key, Object value) {
    settings.put(key, value.toString());
    return this;
  }

  /** Replaces the certificate and the trusted CA. */
  public void renew(CertificateAuthority ca) throws IOException {
    write(ca.issueNode(name, LOOPBACK, EXPIRY), ca.anchors());
  }

  public TlsNodeFiles write(CertifiedKey pair, TrustAnchors trusted) throws IOException {
    pair.write(directory.resolve("cert.pem"), directory.resolve("key.pem"));
    Files.writeString(directory.resolve("ca.pem"), Pem.encode(trusted.certificates()));
    return this;
  }

  public TransportSecurity security(TlsMode mode) {
    var all = new HashMap<>(settings);
    all.put("tls.mode", mode.name().toLowerCase(Locale.ROOT));
    if (mode.acceptsTls()) {
      for (String file : List.of("cert", "key", "ca")) {
        all.put("tls." + file + "_path", directory.resolve(file + ".pem").toString());
      }
    }
    return TransportSecurity.load(NodeConfig.load(null, Map.of(), all));
  }
}
