package io.quorate.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * Issues node and client certificates with P-256 keys. Certificates become valid an hour before
 * they are issued, to tolerate clock skew. Thread-safe.
 *
 * @param root the CA's certificate and key
 */
public record CertificateAuthority(CertifiedKey root) {
  private static final Duration BACKDATE = Duration.ofHours(1);
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * Creates a self-signed CA. Its name has a random suffix, so that two CAs of one cluster can be
   * told apart during a rotation.
   *
   * @param cluster the cluster's name, which becomes the organization (O) of all certificates
   */
  public static CertificateAuthority create(String cluster, Instant expires) {
    KeyPair keys = newKeys();
    X500Name name =
        new X500NameBuilder()
            .addRDN(BCStyle.O, cluster)
            .addRDN(BCStyle.CN, "Quorate CA %08x".formatted(RANDOM.nextInt()))
            .build();
    try {
      var certificate =
          builder(name, name, keys, expires)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
              .addExtension(
                  Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
      return new CertificateAuthority(sign(certificate, keys, keys.getPrivate()));
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns a set that trusts only this CA. */
  public TrustAnchors anchors() {
    return new TrustAnchors(List.of(root.certificate()));
  }

  /**
   * Issues a certificate that a node can use both to serve and to connect to other nodes.
   *
   * @param hosts the node's DNS names and IP addresses, at least one
   */
  public CertifiedKey issueNode(String node, List<String> hosts, Instant expires) {
    return issueServer(List.of(Certificates.NODE_UNIT), node, hosts, expires);
  }

  /**
   * Issues a certificate with which a mirror can serve, and read the log of other nodes.
   *
   * @param hosts the mirror's DNS names and IP addresses, at least one
   */
  public CertifiedKey issueMirror(String mirror, List<String> hosts, Instant expires) {
    return issueServer(
        List.of(Certificates.NODE_UNIT, Certificates.MIRROR_UNIT), mirror, hosts, expires);
  }

  private CertifiedKey issueServer(
      List<String> units, String node, List<String> hosts, Instant expires) {
    if (hosts.isEmpty()) {
      throw new IllegalArgumentException("the certificate of node " + node + " needs a host");
    }
    return issue(
        units, node, hosts, expires, KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth);
  }

  /** Issues a client certificate for a user. */
  public CertifiedKey issueClient(String user, Instant expires) {
    return issue(
        List.of(Certificates.CLIENT_UNIT), user, List.of(), expires, KeyPurposeId.id_kp_clientAuth);
  }

  private CertifiedKey issue(
      List<String> units,
      String name,
      List<String> hosts,
      Instant expires,
      KeyPurposeId... usages) {
    var subject = new X500NameBuilder();
    Certificates.organizations(root.certificate()).forEach(o -> subject.addRDN(BCStyle.O, o));
    units.forEach(unit -> subject.addRDN(BCStyle.OU, unit));
    subject.addRDN(BCStyle.CN, name);
    KeyPair keys = newKeys();
    try {
      var issuer = new JcaX509CertificateHolder(root.certificate());
      var certificate =
          builder(issuer.getSubject(), subject.build(), keys, expires)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages));
      var issuerKey = SubjectKeyIdentifier.fromExtensions(issuer.getExtensions());
      if (issuerKey != null) {
        certificate.addExtension(
            Extension.authorityKeyIdentifier,
            false,
            new AuthorityKeyIdentifier(issuerKey.getKeyIdentifier()));
      }
      if (!hosts.isEmpty()) {
        certificate.addExtension(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(
                hosts.stream().map(CertificateAuthority::hostName).toArray(GeneralName[]::new)));
      }
      return sign(certificate, keys, root.key());
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new TlsConfigException("cannot sign a certificate with the CA " + root + ": " + e, e);
    }
  }

  private static GeneralName hostName(String host) {
    return new GeneralName(
        IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host);
  }

  private static X509v3CertificateBuilder builder(
      X500Name issuer, X500Name subject, KeyPair keys, Instant expires)
      throws IOException, GeneralSecurityException {
    Instant now = Instant.now();
    Instant start = (expires.isBefore(now) ? expires : now).minus(BACKDATE);
    return new JcaX509v3CertificateBuilder(
            issuer,
            new BigInteger(127, RANDOM),
            Date.from(start),
            Date.from(expires),
            subject,
            keys.getPublic())
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
  }

  private static CertifiedKey sign(
      X509v3CertificateBuilder certificate, KeyPair keys, PrivateKey issuerKey)
      throws IOException, GeneralSecurityException, OperatorCreationException {
    String algorithm =
        switch (issuerKey.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          case "RSASSA-PSS" -> "SHA256withRSAandMGF1";
          default -> "Ed25519";
        };
    var signed = certificate.build(new JcaContentSignerBuilder(algorithm).build(issuerKey));
    return new CertifiedKey(keys.getPrivate(), List.of(Pem.certificate(signed)));
  }

  private static KeyPair newKeys() {
    try {
      var generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
