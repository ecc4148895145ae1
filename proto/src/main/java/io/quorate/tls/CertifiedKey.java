package io.quorate.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.List;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * A private key with its certificate chain. Immutable.
 *
 * @param chain the key's certificate, followed by the certificates of its issuers
 */
public record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {
  /** Creates a pair without checking that the key matches the certificate. */
  public CertifiedKey {
    chain = List.copyOf(chain);
  }

  /**
   * Reads a certificate chain and its key from PEM files, which may be the same file.
   *
   * @throws TlsConfigException if a file is invalid, or the key does not match the first
   *     certificate
   */
  public static CertifiedKey load(Path certificateFile, Path keyFile) {
    var pair = new CertifiedKey(Pem.readPrivateKey(keyFile), Pem.readCertificates(certificateFile));
    if (!matches(pair.key, pair.certificate().getPublicKey())) {
      throw new TlsConfigException(
          "the key in " + keyFile + " does not match the first certificate in " + certificateFile);
    }
    return pair;
  }

  /** Returns the key's own certificate. */
  public X509Certificate certificate() {
    return chain.get(0);
  }

  /** Returns a key manager that always presents this chain. */
  public X509ExtendedKeyManager keyManager() {
    return new SingleKeyManager(this);
  }

  /**
   * Writes the chain and the key as PEM files, replacing each file atomically. Only the owner can
   * read the key.
   */
  public void write(Path certificateFile, Path keyFile) throws IOException {
    replace(keyFile, Pem.encode(key), "rw-------");
    replace(certificateFile, Pem.encode(chain), "rw-r--r--");
  }

  private static void replace(Path file, String text, String permissions) throws IOException {
    // A new temporary file is readable only by its owner.
    Path temporary = Files.createTempFile(file.toAbsolutePath().getParent(), ".pem-", ".tmp");
    try {
      Files.writeString(temporary, text, US_ASCII);
      var view = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
      if (view != null) {
        view.setPermissions(PosixFilePermissions.fromString(permissions));
      }
      Files.move(temporary, file, ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static boolean matches(PrivateKey key, PublicKey publicKey) {
    if (key instanceof RSAKey rsa) {
      return publicKey instanceof RSAKey other && rsa.getModulus().equals(other.getModulus());
    }
    try {
      var signature =
          Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "Ed25519");
      // JDK 17 cannot verify an Ed25519 signature of an empty message.
      byte[] message = {1};
      signature.initSign(key);
      signature.update(message);
      byte[] signed = signature.sign();
      signature.initVerify(publicKey);
      signature.update(message);
      return signature.verify(signed);
    } catch (GeneralSecurityException | RuntimeException e) {
      return false;
    }
  }

  /** Returns the certificate's subject. The key is never included. */
  @Override
  public String toString() {
    return certificate().getSubjectX500Principal().toString();
  }
}
