package io.quorate.client;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Specifies how a client verifies nodes, and which certificate it presents to them. Immutable.
 *
 * <pre>{@code
 * TlsOptions tls =
 *     TlsOptions.trusting(Path.of("ca.pem"))
 *         .withClientCertificate(Path.of("app.pem"), Path.of("app-key.pem"));
 * }</pre>
 *
 * <p>A node's certificate must always name the host that the client connects to in its subject
 * alternative names. The files are read by {@link QuorateClientBuilder#build}, and again before
 * each new connection, so they can be replaced while the client runs. While they are invalid, for
 * example because only one file of a pair has been replaced, the previous ones stay in use.
 */
public final class TlsOptions {
  private static final TlsOptions SYSTEM_ROOTS = new TlsOptions(null, null, null, null, null);

  private final @Nullable Path caFile;
  private final @Nullable X509TrustManager trustManager;
  private final @Nullable Path certificateFile;
  private final @Nullable Path keyFile;
  private final @Nullable X509KeyManager keyManager;

  private TlsOptions(
      @Nullable Path caFile,
      @Nullable X509TrustManager trustManager,
      @Nullable Path certificateFile,
      @Nullable Path keyFile,
      @Nullable X509KeyManager keyManager) {
    this.caFile = caFile;
    this.trustManager = trustManager;
    this.certificateFile = certificateFile;
    this.keyFile = keyFile;
    this.keyManager = keyManager;
  }

  /** {@return options that trust the JDK's default CAs, without a client certificate} */
  public static TlsOptions systemRoots() {
    return SYSTEM_ROOTS;
  }

  /**
   * Returns options that trust only the CAs in a file, without a client certificate.
   *
   * @param caFile a PEM file with one or more CA certificates
   */
  public static TlsOptions trusting(Path caFile) {
    return SYSTEM_ROOTS.withCaFile(caFile);
  }

  /**
   * Returns a copy that trusts only the CAs in a file.
   *
   * @param file a PEM file with one or more CA certificates
   */
  public TlsOptions withCaFile(Path file) {
    return new TlsOptions(Objects.requireNonNull(file), null, certificateFile, keyFile, keyManager);
  }

  /**
   * Returns a copy that presents a client certificate. Its common name (CN) is the user's name.
   *
   * @param certificate a PEM file with the certificate, followed by any intermediate CAs
   * @param key a PEM file with the unencrypted key in PKCS#8, PKCS#1 or SEC1 format; may be the
   *     same file
   */
  public TlsOptions withClientCertificate(Path certificate, Path key) {
    return new TlsOptions(
        caFile,
        trustManager,
        Objects.requireNonNull(certificate),
        Objects.requireNonNull(key),
        null);
  }

  /**
   * Returns a copy that verifies nodes with the application's trust manager, such as that of a
   * Spring SSL bundle, instead of a CA file. The client still verifies the host name.
   *
   * @param managers the trust managers, of which the first {@link X509TrustManager} is used
   * @throws IllegalArgumentException if there is no {@link X509TrustManager}
   */
  public TlsOptions withTrustManagers(TrustManager... managers) {
    return new TlsOptions(
        null, first(X509TrustManager.class, managers), certificateFile, keyFile, keyManager);
  }

  /**
   * Returns a copy that takes the client certificate from the application's key manager, such as
   * that of a Spring SSL bundle, instead of files.
   *
   * @param managers the key managers, of which the first {@link X509KeyManager} is used; it must be
   *     an {@link X509ExtendedKeyManager}, as the JDK's are
   * @throws IllegalArgumentException if there is no such key manager
   */
  public TlsOptions withKeyManagers(KeyManager... managers) {
    return new TlsOptions(
        caFile, trustManager, null, null, first(X509ExtendedKeyManager.class, managers));
  }

  private static <T> T first(Class<T> type, Object[] managers) {
    return Arrays.stream(managers)
        .filter(type::isInstance)
        .map(type::cast)
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("expected at least one " + type.getSimpleName()));
  }

  /** {@return the file with the trusted CAs, if any} */
  public Optional<Path> caFile() {
    return Optional.ofNullable(caFile);
  }

  /** {@return the application's trust manager, if any} */
  public Optional<X509TrustManager> trustManager() {
    return Optional.ofNullable(trustManager);
  }

  /** {@return the file with the client certificate, if any} */
  public Optional<Path> certificateFile() {
    return Optional.ofNullable(certificateFile);
  }

  /** {@return the file with the client certificate's key, if any} */
  public Optional<Path> keyFile() {
    return Optional.ofNullable(keyFile);
  }

  /** {@return the application's key manager, if any} */
  public Optional<X509KeyManager> keyManager() {
    return Optional.ofNullable(keyManager);
  }

  @Override
  public String toString() {
    return "TlsOptions[ca=%s, certificate=%s]"
        .formatted(
            trustManager != null ? "trust manager" : Objects.toString(caFile, "system roots"),
            keyManager != null ? "key manager" : Objects.toString(certificateFile, "none"));
  }
}
