package io.quorate.server.backup.repository;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts and authenticates backup files of any size with AES-GCM. The encrypted format is:
 *
 * <pre>
 * "QBK1" salt:16 (encrypted segment of up to 1 MiB, tag:16)…
 * </pre>
 *
 * <p>Each file is encrypted with its own key, the HMAC-SHA-256 of its salt under the user's key, so
 * the segment number is sufficient as a unique nonce. The nonce also marks the last segment, so
 * segments cannot be removed, reordered or appended without detection.
 */
public final class BackupCipher {
  private static final byte[] MAGIC = {'Q', 'B', 'K', '1'};
  private static final int SALT_BYTES = 16;
  private static final int HEADER_BYTES = MAGIC.length + SALT_BYTES;
  private static final int TAG_BYTES = 16;
  private static final int SEGMENT_BYTES = 1 << 20;
  private static final int NONCE_BYTES = 12;

  private final SecretKeySpec key;

  private BackupCipher(byte[] key) {
    this.key = new SecretKeySpec(key, "HmacSHA256");
  }

  /** Creates a cipher from a key file that contains 64 hexadecimal digits. */
  public static BackupCipher read(Path file) throws IOException {
    String text = Files.readString(file).strip();
    if (!text.matches("[0-9a-fA-F]{64}")) {
      throw new IOException(
          file + " is not a key of 64 hexadecimal digits; generate one with openssl rand -hex 32");
    }
    return new BackupCipher(HexFormat.of().parseHex(text));
  }

  /** Returns a short fingerprint that identifies the key without revealing it. */
  String id() {
    return HexFormat.of().formatHex(hmac("id".getBytes(StandardCharsets.US_ASCII)), 0, 4);
  }

  /**
   * Returns whether the content is encrypted, judging by the header that {@link #encrypt} writes.
   */
  public static boolean isEncrypted(byte[] content) {
    return content.length >= HEADER_BYTES
        && Arrays.equals(content, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  /** Returns the plaintext size of an encrypted file with the given size. */
  static long plaintextSize(long encryptedBytes) {
    long bodyBytes = encryptedBytes - HEADER_BYTES;
    return bodyBytes - TAG_BYTES * Math.ceilDiv(bodyBytes, (long) SEGMENT_BYTES + TAG_BYTES);
  }

  /** Encrypts the input stream to the output stream, without closing either. */
  void encrypt(InputStream content, OutputStream ciphertext) throws IOException {
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    ciphertext.write(MAGIC);
    ciphertext.write(salt);
    var _ = transform(Cipher.ENCRYPT_MODE, salt, SEGMENT_BYTES, content, ciphertext);
  }

  /**
   * Decrypts the input stream to the output stream, without closing either. Returns false if the
   * input was encrypted with another key or has been modified, in which case the output must be
   * discarded.
   */
  boolean decrypt(InputStream ciphertext, OutputStream content) throws IOException {
    byte[] header = ciphertext.readNBytes(HEADER_BYTES);
    if (!isEncrypted(header)) {
      return false;
    }
    byte[] salt = Arrays.copyOfRange(header, MAGIC.length, HEADER_BYTES);
    return transform(Cipher.DECRYPT_MODE, salt, SEGMENT_BYTES + TAG_BYTES, ciphertext, content);
  }

  private byte[] hmac(byte[] text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(key);
      return mac.doFinal(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HmacSHA256 is unavailable in this JDK", e);
    }
  }

  /**
   * Encrypts or decrypts a stream segment by segment. Returns false if a segment fails
   * authentication.
   */
  private boolean transform(
      int mode, byte[] salt, int segmentBytes, InputStream from, OutputStream to)
      throws IOException {
    var fileKey = new SecretKeySpec(hmac(salt), "AES");
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      byte[] segment = from.readNBytes(segmentBytes);
      for (int number = 0; ; number++) {
        byte[] next = from.readNBytes(segmentBytes);
        int last = next.length == 0 ? 1 : 0;
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(number).putInt(last).array();
        cipher.init(mode, fileKey, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        to.write(cipher.doFinal(segment));
        if (last == 1) {
          return true;
        }
        segment = next;
      }
    } catch (AEADBadTagException e) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is unavailable in this JDK", e);
    }
  }
}
