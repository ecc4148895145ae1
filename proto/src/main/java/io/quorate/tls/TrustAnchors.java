package io.quorate.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** A set of trusted CA certificates. Immutable. */
public record TrustAnchors(List<X509Certificate> certificates) {
  /** Creates a set from the certificates, without duplicates. */
  public TrustAnchors {
    certificates = certificates.stream().distinct().toList();
  }

  /**
   * Reads one or more CA certificates from a PEM file.
   *
   * @throws TlsConfigException if the file is invalid
   */
  public static TrustAnchors load(Path file) {
    return new TrustAnchors(Pem.readCertificates(file));
  }

  /** Returns the CAs that the JDK trusts by default. */
  public static TrustAnchors system() {
    return new TrustAnchors(List.of(trustManager(null).getAcceptedIssuers()));
  }

  /** Returns the union of this set and another. */
  public TrustAnchors and(TrustAnchors other) {
    return new TrustAnchors(
        Stream.concat(certificates.stream(), other.certificates.stream()).toList());
  }

  /** Creates a PKIX trust manager for these CAs. Callers should reuse it. */
  public X509ExtendedTrustManager trustManager() {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (int i = 0; i < certificates.size(); i++) {
        store.setCertificateEntry("ca-" + i, certificates.get(i));
      }
      return trustManager(store);
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static X509ExtendedTrustManager trustManager(@Nullable KeyStore store) {
    try {
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
