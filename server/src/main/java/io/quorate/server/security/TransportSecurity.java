package io.quorate.server.security;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.net.HostResolver;
import io.quorate.proto.v1.CertificateStatus;
import io.quorate.proto.v1.SecurityStatus;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.config.TlsMode;
import io.quorate.tls.Certificates;
import io.quorate.tls.TlsConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS state that all ports and outgoing connections of a node share. It reloads the
 * certificates, and decides which identity a connection has. Thread-safe.
 */
public final class TransportSecurity {
  /** An instance without TLS. */
  public static final TransportSecurity DISABLED = new TransportSecurity(null, null, null);

  private static final Logger LOG = LoggerFactory.getLogger(TransportSecurity.class);
  private static final String SESSION_KEY = Credentials.class.getName();
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final String RELOAD_FAILED =
      "cannot reload the TLS files, so the previous ones stay in use: ";

  private final @Nullable NodeConfig config;
  private final @Nullable String authority;
  private final List<Runnable> pollListeners = new CopyOnWriteArrayList<>();
  private final TrustedConnections connections = new TrustedConnections();
  private final DialFailures dialFailures = new DialFailures();
  private final HostResolver resolver = new HostResolver();
  private final LongAdder reloadFailures = new LongAdder();
  private volatile @Nullable NodeCertificates certificates;
  private volatile String reloadError = "";
  private volatile BooleanSupplier refusesPlaintextPeers = () -> false;

  /** The hashes of the files at the last successful reload. */
  @GuardedBy("this")
  private List<HashCode> loadedFiles = List.of();

  private TransportSecurity(
      @Nullable NodeConfig config,
      @Nullable NodeCertificates certificates,
      @Nullable String authority) {
    this.config = config;
    this.authority = authority;
    this.certificates = certificates;
  }

  /**
   * Reads and checks the node's certificates, unless TLS is disabled.
   *
   * @throws TlsConfigException if a check fails
   */
  public static TransportSecurity load(NodeConfig config) {
    if (!config.get(SecuritySettings.TLS_MODE).acceptsTls()) {
      return new TransportSecurity(null, null, null);
    }
    NodeCertificates loaded = NodeCertificates.load(config);
    loaded.nodeNamesWarning().ifPresent(LOG::warn);
    return new TransportSecurity(config, loaded, null);
  }

  /**
   * Returns an instance for temporary connections from this node to itself on the loopback
   * interface. It has the same mode and the current certificates, which it does not reload. Its
   * failures do not appear in this node's status.
   */
  public TransportSecurity forLoopback() {
    return config == null
        ? DISABLED
        : new TransportSecurity(config, certificates, config.grpcAddress());
  }

  /** Returns the address whose host a server's certificate must name, if not the dialed one. */
  public Optional<String> authority() {
    return Optional.ofNullable(authority);
  }

  public TlsMode mode() {
    return config == null ? TlsMode.DISABLED : config.get(SecuritySettings.TLS_MODE);
  }

  /** Returns whether the ports for clients refuse a handshake without a client certificate. */
  public boolean requiresClientCertificate() {
    return config != null && config.get(SecuritySettings.TLS_CLIENT_CERT_AUTH);
  }

  /** Returns the certificates for new connections. TLS must not be disabled. */
  public NodeCertificates certificates() {
    return Objects.requireNonNull(certificates, "TLS is disabled");
  }

  /** Returns the record of this node's calls to other nodes that failed because of TLS. */
  public DialFailures dialFailures() {
    return dialFailures;
  }

  /** Returns the resolver that all of this node's connections to other nodes share. */
  public HostResolver resolver() {
    return resolver;
  }

  TrustedConnections connections() {
    return connections;
  }

  /**
   * Registers an action that runs after each {@link #poll}. Ports use it to close the connections
   * that fail {@link #isStillTrusted}. Does nothing if TLS is disabled.
   */
  public void afterPoll(Runnable action) {
    if (config != null) {
      pollListeners.add(action);
    }
  }

  /**
   * Reloads the files if they have changed. If the new files fail a check, for example because only
   * one file of a pair has been replaced so far, the previous certificates stay in use.
   */
  public synchronized void poll() {
    if (config == null) {
      return;
    }
    List<HashCode> files = hashFiles(config);
    if (!files.equals(loadedFiles) || !reloadError.isEmpty()) {
      try {
        replace(NodeCertificates.load(config));
        loadedFiles = files;
        reloadError = "";
      } catch (RuntimeException e) {
        // No file may stop the node, even if it causes an unexpected exception in a parser.
        String error =
            e instanceof TlsConfigException ? String.valueOf(e.getMessage()) : e.toString();
        if (!error.equals(reloadError)) {
          LOG.warn("{}{}", RELOAD_FAILED, error);
        }
        reloadError = error;
        reloadFailures.increment();
      }
    }
    connections.closeUntrusted();
    pollListeners.forEach(Runnable::run);
  }

  private void replace(NodeCertificates next) {
    if (!next.isSameAs(certificates())) {
      boolean wasMirror = Certificates.isMirror(certificates().peer().certificate());
      certificates = next;
      if (wasMirror && !Certificates.isMirror(next.peer().certificate())) {
        // Other nodes would keep treating a promoted mirror as a mirror on existing connections.
        connections.closeAll();
      }
      X509Certificate certificate = next.server().certificate();
      LOG.info(
          "reloaded the TLS files; the certificate has serial number {} and expires at {}",
          certificate.getSerialNumber().toString(16),
          certificate.getNotAfter().toInstant());
    }
  }

  /** Hashes contents, because modification times miss symbolic link swaps and quick rewrites. */
  private static List<HashCode> hashFiles(NodeConfig config) {
    return Stream.of(
            SecuritySettings.TLS_CERT,
            SecuritySettings.TLS_KEY,
            SecuritySettings.TLS_CA,
            SecuritySettings.TLS_PEER_CERT,
            SecuritySettings.TLS_PEER_KEY,
            SecuritySettings.TLS_PEER_CA)
        .map(config::get)
        .flatMap(Optional::stream)
        .distinct()
        .map(TransportSecurity::hash)
        .toList();
  }

  private static HashCode hash(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return Hashing.sha256().hashBytes(in.readNBytes(MAX_FILE_BYTES));
    } catch (IOException e) {
      return HashCode.fromInt(0); // The reload that follows reports the error.
    }
  }

  /**
   * Returns the identity that was verified in a connection's handshake. The result is computed once
   * for each connection.
   *
   * @param session the connection's TLS session, or null for a plaintext connection
   */
  public Credentials identify(@Nullable SSLSession session) {
    if (session == null) {
      return Credentials.PLAINTEXT;
    }
    if (session.getValue(SESSION_KEY) instanceof Credentials known) {
      return known;
    }
    Credentials credentials = verify(session);
    session.putValue(SESSION_KEY, credentials);
    return credentials;
  }

  /**
   * Returns whether an established connection still has its original identity. It does not once its
   * certificate has expired or its CA has been removed. Such a connection must be closed, so that
   * the other side reconnects with its current certificate.
   */
  public boolean isStillTrusted(SSLSession session) {
    return identify(session).equals(verify(session));
  }

  private Credentials verify(SSLSession session) {
    return chainOf(session)
        .map(chain -> certificates().identify(chain))
        .orElse(Credentials.ANONYMOUS);
  }

  private static Optional<List<X509Certificate>> chainOf(SSLSession session) {
    try {
      return Optional.of(
          Arrays.stream(session.getPeerCertificates()).map(X509Certificate.class::cast).toList());
    } catch (SSLPeerUnverifiedException noCertificate) {
      return Optional.empty();
    }
  }

  /** Stops treating plaintext connections as other nodes while a condition holds. */
  public void refusePlaintextPeersWhile(BooleanSupplier condition) {
    refusesPlaintextPeers = condition;
  }

  /** Returns whether a connection with these credentials may make node-to-node calls. */
  public boolean isPeer(Credentials connection) {
    return connection instanceof Credentials.NodeCertificate
        || (connection.equals(Credentials.PLAINTEXT)
            && mode().acceptsPlaintext()
            && !refusesPlaintextPeers.getAsBoolean());
  }

  /**
   * Checks that a connection may make node-to-node calls.
   *
   * @throws RequestException if it may not, with the reason why its certificate is not a node's
   */
  void requirePeer(@Nullable SSLSession session) {
    Credentials connection = identify(session);
    if (isPeer(connection)) {
      return;
    }
    String message =
        "this call requires a node certificate"
            + Optional.ofNullable(session)
                .flatMap(TransportSecurity::chainOf)
                .flatMap(this::explain)
                .orElse("");
    throw connection instanceof Credentials.Anonymous
        ? RequestException.unauthenticated(message)
        : RequestException.permissionDenied(message);
  }

  private Optional<String> explain(List<X509Certificate> chain) {
    String prefix = ", but the certificate (" + chain.getFirst().getSubjectX500Principal() + ") ";
    return certificates().whyNotNode(chain).map(prefix::concat);
  }

  /**
   * Checks that a node's certificate may act for a member.
   *
   * @param host the member's advertised host
   * @param isMemberName whether a name belongs to any member of the cluster
   * @throws RequestException if it may not
   */
  void requireMember(
      Credentials connection, String name, String host, Predicate<String> isMemberName) {
    if (!(connection instanceof Credentials.NodeCertificate node)) {
      throw RequestException.unauthenticated("this call requires a node certificate");
    }
    if (!NodeCertificates.isFor(node.certificate(), name, host, isMemberName)) {
      throw RequestException.permissionDenied(
          "the certificate of %s is not valid for node %s at %s; each node must use its own certificate"
              .formatted(node.name(), name, host));
    }
  }

  /**
   * Returns a warning for a member that has a mirror certificate, as it does after a mirror was
   * promoted.
   */
  public Optional<String> mirrorCertificateWarning() {
    return Optional.ofNullable(certificates)
        .filter(current -> Certificates.isMirror(current.peer().certificate()))
        .map(_ ->
            "this node has a mirror certificate, which other members refuse; replace it with a"
                + " node certificate (`quorate certs create --renew --node NAME=HOST`)");
  }

  /** Returns the names that make a certificate a node's. Empty if TLS is disabled. */
  public Stream<String> nodeNames() {
    return config == null ? Stream.empty() : certificates().nodeNames();
  }

  /** Returns the TLS fields of the node's status. */
  public SecurityStatus.Builder status() {
    var status =
        SecurityStatus.newBuilder()
            .setTlsMode(mode().name().toLowerCase(Locale.ROOT))
            .setReloadError(reloadError);
    byPurpose().forEach((purpose, certificates) -> describe(status, purpose, certificates));
    return status;
  }

  /** Returns the certificate that expires first for each purpose. Empty if TLS is disabled. */
  public List<CertificateExpiry> expiries() {
    return byPurpose().entrySet().stream()
        .map(entry -> CertificateExpiry.first(entry.getKey(), entry.getValue()))
        .toList();
  }

  /** Returns warnings about certificates that expire soon, and about a failed reload. */
  public List<String> warnings(Instant now) {
    return Stream.concat(
            expiries().stream().flatMap(expiry -> expiry.warning(now).stream()),
            Stream.of(reloadError).filter(error -> !error.isEmpty()).map(RELOAD_FAILED::concat))
        .toList();
  }

  /** Returns the number of failed reloads. Rejected files are tried again at every poll. */
  public long reloadFailures() {
    return reloadFailures.sum();
  }

  /** Returns whether the files on disk have been rejected, so that older ones are in use. */
  public boolean isReloadFailing() {
    return !reloadError.isEmpty();
  }

  /** Returns the certificates in use. The peer ones are listed only if they are different. */
  private Map<String, List<X509Certificate>> byPurpose() {
    Map<String, List<X509Certificate>> byPurpose = new LinkedHashMap<>();
    NodeCertificates current = certificates;
    if (current != null) {
      byPurpose.put("server", current.server().chain());
      if (!current.peer().chain().equals(current.server().chain())) {
        byPurpose.put("peer", current.peer().chain());
      }
      byPurpose.put("ca", current.clientCa().certificates());
      if (!current.peerCa().equals(current.clientCa())) {
        byPurpose.put("peer_ca", current.peerCa().certificates());
      }
    }
    return byPurpose;
  }

  private static void describe(
      SecurityStatus.Builder status, String purpose, List<X509Certificate> certificates) {
    for (X509Certificate certificate : certificates) {
      status.addCertificates(
          CertificateStatus.newBuilder()
              .setPurpose(purpose)
              .setSubject(certificate.getSubjectX500Principal().getName())
              .setSerial(certificate.getSerialNumber().toString(16))
              .setExpiresMs(certificate.getNotAfter().toInstant().toEpochMilli()));
    }
  }
}
