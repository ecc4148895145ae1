package io.quorate.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/**
 * Reads and writes PEM files (RFC 7468). Text outside the PEM blocks is ignored, and one file may
 * contain both certificates and a key. Thread-safe.
 */
public final class Pem {
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final String UTF_8_BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

  /** The JDK's names of the supported key algorithms, by object identifier. */
  private static final Map<String, String> KEY_ALGORITHMS =
      Map.of(
          "1.2.840.113549.1.1.1", "RSA",
          "1.2.840.113549.1.1.10", "RSASSA-PSS",
          "1.2.840.10045.2.1", "EC",
          "1.3.101.112", "Ed25519");

  private Pem() {}

  /**
   * Returns the certificates in a file, in the file's order.
   *
   * @throws TlsConfigException if the file is unreadable, malformed or has no certificate
   */
  public static List<X509Certificate> readCertificates(Path file) {
    var certificates = new ArrayList<X509Certificate>();
    for (Object block : blocks(file)) {
      if (block instanceof X509CertificateHolder certificate) {
        try {
          certificates.add(certificate(certificate));
        } catch (IOException | GeneralSecurityException e) {
          throw new TlsConfigException(file + " contains an invalid certificate: " + e, e);
        }
      }
    }
    if (certificates.isEmpty()) {
      throw new TlsConfigException(
          file + " contains no certificate; expected a PEM block BEGIN CERTIFICATE");
    }
    return List.copyOf(certificates);
  }

  /**
   * Returns the first private key in a file. The key may be in PKCS#1, SEC1 or PKCS#8 format.
   *
   * @throws TlsConfigException if the file is unreadable or malformed, or has no unencrypted RSA,
   *     EC or Ed25519 key
   */
  public static PrivateKey readPrivateKey(Path file) {
    for (Object block : blocks(file)) {
      if (block instanceof PEMKeyPair pair) {
        return privateKey(pair.getPrivateKeyInfo(), file);
      } else if (block instanceof PrivateKeyInfo key) {
        return privateKey(key, file);
      } else if (block instanceof PEMEncryptedKeyPair
          || block instanceof PKCS8EncryptedPrivateKeyInfo) {
        throw new TlsConfigException(
            "the key in " + file + " is encrypted; decrypt it with `openssl pkey`");
      }
    }
    throw new TlsConfigException(
        file
            + " contains no private key; expected a PEM block BEGIN PRIVATE KEY, BEGIN RSA PRIVATE"
            + " KEY or BEGIN EC PRIVATE KEY");
  }

  /** Returns the certificates as PEM text. */
  public static String encode(List<X509Certificate> certificates) {
    var text = new StringBuilder();
    for (X509Certificate certificate : certificates) {
      try {
        text.append(block("CERTIFICATE", certificate.getEncoded()));
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(e);
      }
    }
    return text.toString();
  }

  /** Returns the key as unencrypted PEM text in PKCS#8 format. */
  public static String encode(PrivateKey key) {
    return block("PRIVATE KEY", key.getEncoded());
  }

  static X509Certificate certificate(X509CertificateHolder holder)
      throws IOException, GeneralSecurityException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(holder.getEncoded()));
  }

  /** Returns the contents of a small text file. */
  static String read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw new TlsConfigException(file + " is larger than 1 MiB");
      }
      // A byte order mark, which some editors add, would hide the first block from the parser.
      return new String(bytes, ISO_8859_1).replace(UTF_8_BYTE_ORDER_MARK, "");
    } catch (NoSuchFileException e) {
      throw new TlsConfigException(file + " does not exist", e);
    } catch (AccessDeniedException e) {
      throw new TlsConfigException("cannot read " + file + ": permission denied", e);
    } catch (IOException e) {
      throw new TlsConfigException("cannot read " + file + ": " + e.getMessage(), e);
    }
  }

  private static List<Object> blocks(Path file) {
    String text = read(file);
    var blocks = new ArrayList<Object>();
    try (var parser = new PEMParser(new StringReader(text))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        blocks.add(block);
      }
    } catch (IOException | RuntimeException e) {
      // The parser's message is omitted, because it may quote part of a key.
      throw new TlsConfigException(
          file
              + " is not a valid PEM file: block "
              + (blocks.size() + 1)
              + " is incomplete, malformed or of an unsupported type");
    }
    return blocks;
  }

  private static PrivateKey privateKey(PrivateKeyInfo key, Path file) {
    String identifier = key.getPrivateKeyAlgorithm().getAlgorithm().getId();
    String algorithm = KEY_ALGORITHMS.get(identifier);
    if (algorithm == null) {
      throw new TlsConfigException(
          "the key in "
              + file
              + " uses the unsupported algorithm "
              + identifier
              + "; use RSA, EC or Ed25519");
    }
    try {
      return KeyFactory.getInstance(algorithm)
          .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw new TlsConfigException(file + " contains an invalid " + algorithm + " key");
    }
  }

  private static String block(String type, byte[] content) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + type + "-----\n" + lines + "\n-----END " + type + "-----\n";
  }
}
