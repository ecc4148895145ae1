package io.quorate.server.security;

import static io.quorate.server.config.SecuritySettings.TLS_CA;
import static io.quorate.server.config.SecuritySettings.TLS_CERT;
import static io.quorate.server.config.SecuritySettings.TLS_KEY;
import static io.quorate.server.config.SecuritySettings.TLS_NODE_NAMES;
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
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
    List<String> members = memberNames();
    if (!isFor(certificate, config.nodeName(), config.advertiseHost(), members::contains)) {
      throw invalid(
          file,
          "was issued to node %s, but node.name is %s; use this node's own certificate"
              .formatted(nameOf(certificate), config.nodeName()));
    }
    boolean mayBeShared =
        config.members().stream()
            .allMatch(other -> isFor(certificate, other.name(), other.host(), members::contains));
    if (!isMarked(certificate) && !isListed(certificate) && !mayBeShared) {
      throw invalid(file, unlisted(certificate));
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
  private TrustAnchors acceptAnchors() {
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

  /** Returns the trust manager of the gRPC and HTTP ports. */
  public X509ExtendedTrustManager acceptTrust() {
    return new ExplainingTrustManager(acceptAnchors().trustManager(), _ -> Optional.empty());
  }

  /** Returns the trust manager of Raft connections, which accepts only a node as their server. */
  public X509ExtendedTrustManager raftTrust() {
    return new ExplainingTrustManager(peerTrust, this::whyNotNode);
  }

  /**
   * Returns the trust manager of connections to the gRPC ports of other nodes. Where nodes have
   * separate peer certificates, it verifies only the issuer and hosts of a server certificate.
   */
  public X509ExtendedTrustManager dialTrust() {
    return new ExplainingTrustManager(
        dialAnchors().trustManager(),
        server.chain().equals(peer.chain()) ? this::whyNotNodeOrMirror : _ -> Optional.empty());
  }

  /** Returns a warning if only the default of {@code tls.node_names} identifies other nodes. */
  Optional<String> nodeNamesWarning() {
    X509Certificate own = peer.certificate();
    return Certificates.units(own).contains(Certificates.NODE_UNIT)
            || !config.get(TLS_NODE_NAMES).isEmpty()
            || Certificates.hosts(own).stream().anyMatch(host -> host.startsWith("*."))
        ? Optional.empty()
        : Optional.of(
            "this node's certificate does not have OU=quorate-node, so it accepts only its own certificate and the names in members %s as nodes; if the cluster has other members, list all of them in tls.node_names"
                .formatted(memberNames()));
  }

  /**
   * Returns the current identity of a chain whose key was verified in a handshake. It depends
   * neither on the users nor on the current members, which a node that is behind does not know.
   */
  Credentials identify(List<X509Certificate> chain) {
    X509Certificate leaf = chain.getFirst();
    if (whyNotNodeOrMirror(chain).isEmpty()) {
      return isOtherMirror(leaf)
          ? new Credentials.MirrorCertificate(nameOf(leaf))
          : new Credentials.NodeCertificate(nameOf(leaf), leaf);
    }
    // A mirror of another cluster must not become the user that has its name.
    return !Certificates.isMirror(leaf) && rejection(clientTrust, chain, false).isEmpty()
        ? new Credentials.ClientCertificate(Certificates.commonName(leaf).orElse(""))
        : Credentials.ANONYMOUS;
  }

  /** Returns why a chain is not a node's, as a clause that follows "the certificate". */
  Optional<String> whyNotNode(List<X509Certificate> chain) {
    Optional<String> reason = whyNotNodeOrMirror(chain);
    return reason.isEmpty() && isOtherMirror(chain.getFirst())
        ? Optional.of("is a mirror certificate, which can only read the log")
        : reason;
  }

  private Optional<String> whyNotNodeOrMirror(List<X509Certificate> chain) {
    X509Certificate leaf = chain.getFirst();
    if (!Certificates.allowsServerAuth(leaf) || Certificates.hosts(leaf).isEmpty()) {
      return Optional.of("is a client certificate, which lacks serverAuth or a host");
    }
    Optional<String> untrusted = rejection(peerTrust, chain, false);
    if (untrusted.isPresent()) {
      return untrusted.map("is not trusted by the peer CA: "::concat);
    }
    // One CA may certify several clusters, whose nodes have the same names.
    if (!hasSameOrganization(leaf, peer.certificate())) {
      return Optional.of(
          "does not have the O and OU of " + peer.certificate().getSubjectX500Principal());
    }
    return isMarked(leaf) || isListed(leaf) || isOwn(leaf)
        ? Optional.empty()
        : Optional.of(unlisted(leaf));
  }

  private static boolean isMarked(X509Certificate leaf) {
    return Certificates.units(leaf).contains(Certificates.NODE_UNIT) || Certificates.isMirror(leaf);
  }

  private boolean isListed(X509Certificate leaf) {
    List<String> listed = config.get(TLS_NODE_NAMES);
    return listed.isEmpty()
        ? Certificates.commonName(leaf).filter(memberNames()::contains).isPresent()
        : listed.contains(nameOf(leaf));
  }

  private static String unlisted(X509Certificate leaf) {
    return "has neither OU=quorate-node nor a name from tls.node_names (by default, from members); if it belongs to a node, list \"%s\" and the other nodes' names in tls.node_names on every node"
        .formatted(nameOf(leaf));
  }

  /** Returns the name of this node's certificate, and the names that {@link #isListed} accepts. */
  Stream<String> nodeNames() {
    List<String> listed = config.get(TLS_NODE_NAMES);
    return Stream.concat(Stream.of(name()), (listed.isEmpty() ? memberNames() : listed).stream());
  }

  private List<String> memberNames() {
    return config.members().stream().map(InitialMember::name).toList();
  }

  /** A mirror's certificate is a node certificate only on that mirror. */
  private boolean isOtherMirror(X509Certificate leaf) {
    return Certificates.isMirror(leaf) && !isOwn(leaf);
  }

  /** Returns whether a certificate is this node's, which nodes may share, or a renewal of it. */
  private boolean isOwn(X509Certificate leaf) {
    X509Certificate own = peer.certificate();
    return leaf.getSubjectX500Principal().equals(own.getSubjectX500Principal())
        && Set.copyOf(Certificates.hosts(leaf)).equals(Set.copyOf(Certificates.hosts(own)));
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
