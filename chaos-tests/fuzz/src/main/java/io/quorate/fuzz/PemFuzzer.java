package io.quorate.fuzz;

import static io.quorate.fuzz.Workspace.NODE;
import static io.quorate.harness.local.CertificateDirectory.ADMIN;
import static io.quorate.harness.local.CertificateDirectory.CA;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.server.api.Credentials;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.BearerToken;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import io.quorate.tls.TlsConfigException;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSession;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;

/**
 * Fuzzes the reading of PEM files and the classification of certificates. Only {@link
 * TlsConfigException} may be thrown, and only a certificate from the CA may identify a caller.
 *
 * <p>The first byte of an input selects a PEM block type, and the rest is the block's binary
 * content. For the empty type, the rest is the entire file.
 */
@SuppressWarnings("NullAway.Init") // fuzzerInitialize sets the fields.
public final class PemFuzzer {
  private static final List<String> TYPES =
      List.of("", "CERTIFICATE", "PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY");
  private static final Path FILE = Workspace.temporary("input.pem");

  private static Path nodeCertificate;
  private static PublicKey caKey;
  private static TransportSecurity security;

  /** Configurations that use the input as the node's certificate and as its CA. */
  private static List<NodeConfig> configs;

  private PemFuzzer() {}

  public static void fuzzerInitialize() throws IOException, GeneralSecurityException {
    var certificates = Workspace.createCertificates();
    nodeCertificate = certificates.certificate(NODE);
    caKey = certificates.read(CA).certificate().getPublicKey();
    security = TransportSecurity.load(Workspace.nodeConfig(certificates.nodeSettings(NODE)));
    var asCa = certificates.nodeSettings(NODE);
    asCa.put("tls.ca_path", FILE.toString());
    var asCertificate =
        Map.of("tls.cert_path", FILE.toString(), "tls.key_path", certificates.key(NODE).toString());
    configs = List.of(Workspace.nodeConfig(asCa), Workspace.nodeConfig(asCertificate));

    for (var name : List.of(CA, NODE, ADMIN)) {
      var pair = certificates.read(name);
      var text =
          Pem.encode(pair.chain()) + Files.readString(certificates.ca()) + Pem.encode(pair.key());
      addSeed("", text.getBytes(US_ASCII));
      addSeed("CERTIFICATE", pair.certificate().getEncoded());
    }
    for (var algorithm : List.of("RSA", "RSASSA-PSS", "EC", "Ed25519")) {
      var key = KeyPairGenerator.getInstance(algorithm).generateKeyPair().getPrivate().getEncoded();
      addSeed("PRIVATE KEY", key);
      if (TYPES.contains(algorithm + " PRIVATE KEY")) {
        addSeed(
            algorithm + " PRIVATE KEY",
            PrivateKeyInfo.getInstance(key).getPrivateKey().getOctets());
      }
    }
    addSeed("", BearerToken.generate().secretText().getBytes(US_ASCII));
  }

  private static void addSeed(String type, byte[] content) throws IOException {
    Workspace.addSeed(content, TYPES.indexOf(type));
  }

  public static void fuzzerTestOneInput(byte[] input) throws IOException {
    if (input.length == 0) return;
    var type = TYPES.get(Math.floorMod(input[0], TYPES.size()));
    var content = Arrays.copyOfRange(input, 1, input.length);
    Files.write(FILE, type.isEmpty() ? content : block(type, content));
    mayReject(() -> BearerToken.read(FILE));
    mayReject(() -> CertifiedKey.load(FILE, FILE));
    mayReject(() -> CertifiedKey.load(nodeCertificate, FILE));
    mayReject(() -> classify(Pem.readCertificates(FILE)));
  }

  private static byte[] block(String type, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder().encodeToString(content))
        .getBytes(US_ASCII);
  }

  private static void mayReject(Runnable action) {
    try {
      action.run();
    } catch (TlsConfigException expected) {
      // This is the documented way to reject a file.
    }
  }

  private static void classify(List<X509Certificate> chain) {
    for (var certificate : chain) {
      Certificates.commonName(certificate);
      Certificates.organizations(certificate);
      Certificates.units(certificate);
      Certificates.allowsServerAuth(certificate);
      Certificates.allowsClientAuth(certificate);
      Certificates.coversHost(certificate, Workspace.HOST);
      Certificates.hosts(certificate).forEach(host -> Certificates.coversHost(certificate, host));
    }
    Certificates.needJdkProvider(chain);
    new TrustAnchors(chain).trustManager();
    var credentials = security.identify(sessionWith(chain));
    if (!credentials.equals(Credentials.ANONYMOUS) && !isFromCa(chain.getFirst())) {
      throw new AssertionError("a certificate that the CA did not sign identifies " + credentials);
    }
    configs.forEach(config -> mayReject(() -> TransportSecurity.load(config).status()));
  }

  private static boolean isFromCa(X509Certificate certificate) {
    try {
      certificate.verify(caKey);
      return true;
    } catch (GeneralSecurityException e) {
      // A handshake with the CA's own public key proves possession of the CA's private key.
      return certificate.getPublicKey().equals(caKey);
    }
  }

  /** Returns a session whose peer presented the chain. All its other methods return null. */
  private static SSLSession sessionWith(List<X509Certificate> chain) {
    return (SSLSession)
        Proxy.newProxyInstance(
            PemFuzzer.class.getClassLoader(),
            new Class<?>[] {SSLSession.class},
            (_, method, _) ->
                method.getName().equals("getPeerCertificates")
                    ? chain.toArray(X509Certificate[]::new)
                    : null);
  }
}
