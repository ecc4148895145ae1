package io.quorate.server.security;

import static io.quorate.server.config.SecuritySettings.TLS_CA;
import static io.quorate.server.config.SecuritySettings.TLS_CERT;
import static io.quorate.server.config.SecuritySettings.TLS_KEY;
import static io.quorate.server.config.SecuritySettings.TLS_PEER_CA;
import static io.quorate.server.config.SecuritySettings.TLS_PEER_CERT;
import static io.quorate.server.config.SecuritySettings.TLS_PEER_KEY;

import com.google.common.base.Throwables;
import io.quorate.server.api.Credentials;
import io.quorate.server.config.InitialMember;
import io.quorate.server.config.NodeConfig;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TlsConfigException;
import io.quorate.tls.TrustAnchors;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * One checked set of a node's certificates, keys and CAs. A reload creates a new instance, so
 * transports can cache their TLS contexts by instance. Immutable.
 */
public final class NodeCertificates {
  /** The key exchange name that makes the JDK require only the digitalSignature key usage. */
  static final String ANY_KEY_EXCHANGE = "UNKNOWN";

  private final CertifiedKey server;
  private final CertifiedKey peer;
  private final TrustAnchors clientCa;
  private final TrustAnchors peerCa;
  private final X509ExtendedTrustManager clientTrust;
  private final X509ExtendedTrustManager peerTrust;
  private final boolean publiclyIssued;
  private final NodeConfig config;

  private NodeCertificates(
      NodeConfig config,
      CertifiedKey server,
      CertifiedKey peer,
      TrustAnchors clientCa,
      TrustAnchors peerCa) {
    this.config = config;
    this.server = server;
    this.peer = peer;
    this.clientCa = clientCa;
    this.peerCa = peerCa;
    this.clientTrust = clientCa.trustManager();
    this.peerTrust = peerCa.trustManager();
    this.publiclyIssued =
        rejection(clientCa.and(peerCa).trustManager(), server.chain(), true).isPresent();
  }

  /**
   * Reads and checks the files that the configuration names.
   *
   * @throws TlsConfigException if a check fails; the message names the check and the file
   */
  static NodeCertificates load(NodeConfig config) {
    Path serverFile = config.get(TLS_CERT).orElseThrow();
    Path peerFile = config.get(TLS_PEER_CERT).orElse(serverFile);
    CertifiedKey server = CertifiedKey.load(serverFile, config.get(TLS_KEY).orElseThrow());
    CertifiedKey peer = CertifiedKey.load(peerFile, peerKeyFile(config));
    TrustAnchors clientCa =
        config
            .get(TLS_CA)
            .map(TrustAnchors::load)
            .orElseGet(() -> root(server, serverFile, "tls.ca_path"));
    TrustAnchors peerCa =
        config
            .get(TLS_PEER_CA)
            .map(TrustAnchors::load)
            .orElseGet(() -> root(peer, peerFile, "tls.peer_ca_path"));
    checkServes(server.certificate(), serverFile, config.advertiseHost());
    checkServes(peer.certificate(), peerFile, config.advertiseHost());
    var loaded = new NodeCertificates(config, server, peer, clientCa, peerCa);
    if (loaded.publiclyIssued) {
      checkTrusted(
          rejection(loaded.dialAnchors().trustManager(), server.chain(), true),
          server,
          serverFile,
          config.get(TLS_CA));
    }
    loaded.checkPeer(peerFile);
    return loaded;
  }

  private static Path peerKeyFile(NodeConfig config) {
    return config.get(TLS_PEER_KEY).or(() -> config.get(TLS_KEY)).orElseThrow();
  }

  /**
   * Returns the self-signed certificate that ends a chain. Intermediate CAs and the JDK's roots are
   * never trusted implicitly, because a public CA would admit the certificates of strangers.
   */
  private static TrustAnchors root(CertifiedKey pair, Path file, String setting) {
    X509Certificate last = pair.chain().getLast();
    if (!last.getSubjectX500Principal().equals(last.getIssuerX500Principal())) {
      throw new TlsConfigException(
          "%s does not end with a self-signed certificate; set %s to the certificate of its CA (%s)"
              .formatted(file, setting, last.getIssuerX500Principal()));
    }
    if (pair.chain().size() > 1 && TrustAnchors.system().certificates().contains(last)) {
      throw new TlsConfigException(
          "%s ends with the publicly trusted CA %s, which also issues certificates to others; set %s to the CA of your nodes and clients"
              .formatted(file, last.getSubjectX500Principal(), setting));
    }
    return new TrustAnchors(List.of(last));
  }

  private static void checkServes(X509Certificate certificate, Path file, String host) {
    Instant now = Instant.now();
    Instant start = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    if (now.isAfter(end)) {
      throw invalid(file, "expired at " + end + "; renew it");
    }
    if (now.isBefore(start)) {
      throw invalid(file, "is not valid until " + start + "; check this machine's clock");
    }
    if (!Certificates.allowsServerAuth(certificate)) {
      throw invalid(
          file, "does not allow serverAuth in its extended key usage; use a node certificate");
    }
    boolean[] keyUsage = certificate.getKeyUsage();
    if (keyUsage != null && !keyUsage[0]) {
      throw invalid(file, "does not allow digitalSignature in its key usage, which TLS needs");
    }
    if (!Certificates.coversHost(certificate, host)) {
      throw invalid(
          file,
          "does not name this node's host %s in its subject alternative names %s; add the host, or change advertise_host"
              .formatted(host, Certificates.hosts(certificate)));
    }
  }

  private void checkPeer(Path file) {
    X509Certificate certificate = peer.certificate();
    if (!Certificates.allowsClientAuth(certificate)) {
      throw invalid(
          file,
          "does not allow clientAuth in its extended key usage, which a node needs to connect to"
              + " other nodes; add it, or set tls.peer_cert_path and tls.peer_key_path to a"
              + " separate pair");
    }
    checkTrusted(
        rejection(peerTrust, peer.chain(), false)
            .or(() -> rejection(peerTrust, peer.chain(), true)),
        peer,
        file,
        config.get(TLS_PEER_CA));
    List<String> members = config.members().stream().map(InitialMember::name).toList();
    if (!isFor(certificate, config.nodeName(), config.advertiseHost(), members::contains)) {
      throw invalid(
          file,
          "was issued to node %s, but node.name is %s; use this node's own certificate"
              .formatted(nameOf(certificate), config.nodeName()));
    }
  }

  private static void checkTrusted(
      Optional<String> rejection, CertifiedKey pair, Path file, Optional<Path> ca) {
    if (rejection.isPresent()) {
      throw invalid(
          file,
          "is not trusted by %s: %s. Its chain ends with the issuer %s"
              .formatted(
                  ca.map(caFile -> "the CAs in " + caFile)
                      .orElse("the last certificate in that file"),
                  rejection.get(),
                  pair.chain().getLast().getIssuerX500Principal()));
    }
  }

  private static TlsConfigException invalid(Path file, String problem) {
    return new TlsConfigException("the certificate in " + file + " " + problem);
  }

  /** Returns why a chain is not valid now for a server or a client, or empty if it is valid. */
  private static Optional<String> rejection(
      X509ExtendedTrustManager trust, List<X509Certificate> chain, boolean asServer) {
    X509Certificate[] certificates = chain.toArray(X509Certificate[]::new);
    try {
      // The JDK does not check the dates of a certificate that is itself a trust anchor.
      certificates[0].checkValidity();
      if (asServer) {
        trust.checkServerTrusted(certificates, ANY_KEY_EXCHANGE);
      } else {
        trust.checkClientTrusted(certificates, ANY_KEY_EXCHANGE);
      }
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(String.valueOf(Throwables.getRootCause(e).getMessage()));
    }
  }

  /** Returns the pair that the gRPC and HTTP ports present. */
  public CertifiedKey server() {
    return server;
  }

  /** Returns the pair that the Raft port presents, and that this node uses to connect to others. */
  public CertifiedKey peer() {
    return peer;
  }

  /** Returns the name under which this node's own certificate is authenticated. */
  String name() {
    return nameOf(peer.certificate());
  }

  /** Returns the options with which the CLI trusts this node, and presents its certificate. */
  String cliOptions() {
    Path serverFile = config.get(TLS_CERT).orElseThrow();
    Path peerFile = config.get(TLS_PEER_CERT).orElse(serverFile);
    Path ca =
        rejection(clientTrust, server.chain(), true).isEmpty()
            ? config.get(TLS_CA).orElse(serverFile)
            : config.get(TLS_PEER_CA).orElse(peerFile);
    return (publiclyIssued ? "" : option("--cacert", ca) + " ")
        + option("--tls-cert", peerFile)
        + " "
        + option("--tls-key", peerKeyFile(config));
  }

  private static String option(String name, Path file) {
    return CommandText.of(name, file.toAbsolutePath().toString());
  }

  public TrustAnchors clientCa() {
    return clientCa;
  }

  public TrustAnchors peerCa() {
    return peerCa;
  }

  /** Returns the CAs whose certificates the gRPC and HTTP ports accept in a handshake. */
  public TrustAnchors acceptAnchors() {
    return clientCa.and(peerCa);
  }

  /** Returns the CAs with which this node verifies the gRPC port of another node. */
  public TrustAnchors dialAnchors() {
    return publiclyIssued ? acceptAnchors().and(TrustAnchors.system()) : acceptAnchors();
  }

  /** Returns whether a key or CA of this set works only with the JDK's TLS provider. */
  public boolean needJdkProvider() {
    return Certificates.needJdkProvider(server.chain())
        || Certificates.needJdkProvider(peer.chain())
        || Certificates.needJdkProvider(acceptAnchors().certificates());
  }

  /**
   * Returns whether any server certificate from the client CA can act as a node, because the
   * subject of this node's certificate has no attribute to compare.
   */
  boolean admitsAnyServerAsNode() {
    return rejection(clientTrust, peer.chain(), false).isEmpty()
        && !peerCa.certificates().equals(List.of(peer.certificate()))
        && Certificates.organizations(peer.certificate()).isEmpty()
        && nodeUnits(peer.certificate()).isEmpty();
  }

  /** Returns the current identity of a chain whose key was verified in a handshake. */
  Credentials identify(List<X509Certificate> chain) {
    X509Certificate leaf = chain.getFirst();
    boolean fromClientCa = rejection(clientTrust, chain, false).isEmpty();
    boolean isNode =
        Certificates.allowsServerAuth(leaf)
            && !Certificates.hosts(leaf).isEmpty()
            && (!fromClientCa || hasSameOrganization(leaf, peer.certificate()))
            && rejection(peerTrust, chain, false).isEmpty();
    if (Certificates.isMirror(leaf) && !(isNode && isOwn(leaf))) {
      // A mirror of another cluster must not become the user that has its name.
      return isNode ? new Credentials.MirrorCertificate(nameOf(leaf)) : Credentials.ANONYMOUS;
    }
    if (isNode) {
      return new Credentials.NodeCertificate(nameOf(leaf), leaf);
    }
    return fromClientCa
        ? new Credentials.ClientCertificate(Certificates.commonName(leaf).orElse(""))
        : Credentials.ANONYMOUS;
  }

  /** A mirror's certificate is a node certificate on that mirror, also after it was renewed. */
  private boolean isOwn(X509Certificate leaf) {
    X509Certificate own = peer.certificate();
    return leaf.getSubjectX500Principal().equals(own.getSubjectX500Principal())
        && Certificates.hosts(leaf).equals(Certificates.hosts(own));
  }

  private static boolean hasSameOrganization(X509Certificate a, X509Certificate b) {
    return Certificates.organizations(a).equals(Certificates.organizations(b))
        && nodeUnits(a).equals(nodeUnits(b));
  }

  /** Returns the organizational units that the members and mirrors of a cluster have in common. */
  private static List<String> nodeUnits(X509Certificate certificate) {
    return Certificates.units(certificate).stream()
        .filter(unit -> !unit.equals(Certificates.MIRROR_UNIT))
        .toList();
  }

  private static String nameOf(X509Certificate node) {
    return Certificates.commonName(node).orElseGet(() -> Certificates.hosts(node).getFirst());
  }

  /**
   * Returns whether a node certificate may act for a member. A certificate that names a node is
   * valid only for that node. Any other, such as a wildcard certificate, is valid for the members
   * on its hosts.
   */
  static boolean isFor(
      X509Certificate certificate, String name, String host, Predicate<String> isMemberName) {
    Optional<String> commonName = Certificates.commonName(certificate);
    return commonName.filter(name::equals).isPresent()
        || (commonName.filter(isMemberName).isEmpty()
            && !Certificates.units(certificate).contains(Certificates.NODE_UNIT)
            && Certificates.coversHost(certificate, host));
  }

  /** Returns whether both sets contain the same certificates. */
  boolean isSameAs(NodeCertificates other) {
    return server.chain().equals(other.server.chain())
        && peer.chain().equals(other.peer.chain())
        && clientCa.equals(other.clientCa)
        && peerCa.equals(other.peerCa);
  }
}
