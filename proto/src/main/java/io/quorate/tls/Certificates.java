package io.quorate.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.util.IPAddress;

/** Reads names and key usages from X.509 certificates. Thread-safe. */
public final class Certificates {
  /** The organizational unit of the node certificates that {@link CertificateAuthority} issues. */
  public static final String NODE_UNIT = "quorate-node";

  /**
   * The organizational unit of the client certificates that {@link CertificateAuthority} issues.
   */
  public static final String CLIENT_UNIT = "quorate-client";

  /** The additional organizational unit that turns a node certificate into a mirror certificate. */
  public static final String MIRROR_UNIT = "quorate-mirror";

  private Certificates() {}

  /** Returns whether a certificate is marked as that of a mirror, which may only read the log. */
  public static boolean isMirror(X509Certificate certificate) {
    return units(certificate).contains(MIRROR_UNIT);
  }

  /**
   * Returns the subject's common name (CN), or empty unless it has exactly one that is not blank. A
   * malformed subject has no common name.
   */
  public static Optional<String> commonName(X509Certificate certificate) {
    List<String> names = subject(certificate, BCStyle.CN).orElse(List.of());
    return names.size() == 1 && !names.get(0).isBlank()
        ? Optional.of(names.get(0))
        : Optional.empty();
  }

  /** Returns the subject's organizations (O), sorted. */
  public static List<String> organizations(X509Certificate certificate) {
    return subjectOrWholeName(certificate, BCStyle.O);
  }

  /** Returns the subject's organizational units (OU), sorted. */
  public static List<String> units(X509Certificate certificate) {
    return subjectOrWholeName(certificate, BCStyle.OU);
  }

  /** Returns the DNS names and IP addresses among the subject alternative names. */
  public static List<String> hosts(X509Certificate certificate) {
    var hosts = new ArrayList<>(alternativeNames(certificate, GeneralName.dNSName));
    hosts.addAll(alternativeNames(certificate, GeneralName.iPAddress));
    return hosts;
  }

  /**
   * Returns whether a subject alternative name matches a host name or IP address. A wildcard
   * matches exactly one label (RFC 9525). The common name is never used.
   */
  public static boolean coversHost(X509Certificate certificate, String host) {
    String name = host.replaceAll("^\\[|]$|\\.$", "").toLowerCase(Locale.ROOT);
    if (IPAddress.isValid(name)) {
      var address = new GeneralName(GeneralName.iPAddress, name);
      return alternativeNames(certificate, GeneralName.iPAddress).stream()
          .filter(IPAddress::isValid)
          .anyMatch(listed -> new GeneralName(GeneralName.iPAddress, listed).equals(address));
    }
    String wildcard = name.replaceFirst("^[^.]+\\.", "*.");
    return alternativeNames(certificate, GeneralName.dNSName).stream()
        .anyMatch(listed -> listed.equalsIgnoreCase(name) || listed.equalsIgnoreCase(wildcard));
  }

  /** Returns whether the extended key usage is absent or allows serverAuth. */
  public static boolean allowsServerAuth(X509Certificate certificate) {
    return allows(certificate, KeyPurposeId.id_kp_serverAuth);
  }

  /** Returns whether the extended key usage is absent or allows clientAuth. */
  public static boolean allowsClientAuth(X509Certificate certificate) {
    return allows(certificate, KeyPurposeId.id_kp_clientAuth);
  }

  /**
   * Returns whether any of the certificates has an Ed25519, P-521 or RSA-PSS key. Handshakes with
   * such keys fail in Netty's BoringSSL provider.
   */
  public static boolean needJdkProvider(Collection<X509Certificate> certificates) {
    return certificates.stream()
        .map(X509Certificate::getPublicKey)
        .anyMatch(key ->
            key instanceof ECPublicKey ec
                ? ec.getParams().getCurve().getField().getFieldSize() > 384
                : !key.getAlgorithm().equals("RSA"));
  }

  private static boolean allows(X509Certificate certificate, KeyPurposeId purpose) {
    try {
      List<String> usages = certificate.getExtendedKeyUsage();
      return usages == null
          || usages.contains(purpose.getId())
          || usages.contains(KeyPurposeId.anyExtendedKeyUsage.getId());
    } catch (CertificateParsingException e) {
      return false;
    }
  }

  /**
   * Returns the values of an attribute, or the whole name if the subject is malformed. An empty
   * list would make such a certificate match the node certificates that lack the attribute.
   */
  private static List<String> subjectOrWholeName(
      X509Certificate certificate, ASN1ObjectIdentifier type) {
    return subject(certificate, type)
        .orElseGet(() -> List.of(certificate.getSubjectX500Principal().getName()));
  }

  /** Returns the sorted values of an attribute, or empty if the subject is malformed. */
  private static Optional<List<String>> subject(
      X509Certificate certificate, ASN1ObjectIdentifier type) {
    var values = new ArrayList<String>();
    try {
      for (RDN part :
          X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()).getRDNs()) {
        for (AttributeTypeAndValue attribute : part.getTypesAndValues()) {
          if (attribute.getType().equals(type) && attribute.getValue() instanceof ASN1String text) {
            values.add(text.getString());
          }
        }
      }
    } catch (RuntimeException malformed) {
      // The JDK accepts names that Bouncy Castle rejects, such as those with invalid UTF-8.
      return Optional.empty();
    }
    return Optional.of(values.stream().sorted().toList());
  }

  private static List<String> alternativeNames(X509Certificate certificate, int type) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream()
              .filter(name -> name.get(0) instanceof Integer tag && tag == type)
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }
}
