package io.quorate.server.backup;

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
 * Encrypts and authenticates contents of any size with one key, by AES-GCM.
 *
 * <pre>
 * "QBK1" salt:16 (piece of up to 1 MiB, encrypted, and its tag:16)…
 * </pre>
 *
 * Each content has a key of its own, the HMAC-SHA-256 of its salt under the user's key, so that
 * numbering the pieces is enough to never use a nonce twice. The nonce also says which piece is the
 * last: none can be left out, moved or added.
 */
final class BackupCipher {
  private static final byte[] MAGIC = {'Q', 'B', 'K', '1'};
  private static final int SALT_BYTES = 16;
  private static final int HEADER_BYTES = MAGIC.length + SALT_BYTES;
  private static final int TAG_BYTES = 16;
  private static final int PIECE_BYTES = 1 << 20;
  private static final int NONCE_BYTES = 12;

  private final SecretKeySpec key;

  private BackupCipher(byte[] key) {
    this.key = new SecretKeySpec(key, "HmacSHA256");
  }

  /** With the key in the file: 64 hexadecimal digits. */
  static BackupCipher read(Path file) throws IOException {
    String text = Files.readString(file).strip();
    if (!text.matches("[0-9a-fA-F]{64}")) {
      throw new IOException(
          file + " is not a key of 64 hexadecimal digits: make one with openssl rand -hex 32");
    }
    return new BackupCipher(HexFormat.of().parseHex(text));
  }

  /** Tells keys apart, and nothing of them. */
  String id() {
    return HexFormat.of().formatHex(hmac("id".getBytes(StandardCharsets.US_ASCII)), 0, 4);
  }

  /** Whether the content was written by {@link #encrypt}. */
  static boolean isOn(byte[] content) {
    return content.length >= HEADER_BYTES
        && Arrays.equals(content, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  /** Size of the content in so many sealed bytes. */
  static long openSize(long sealedBytes) {
    long pieces = sealedBytes - HEADER_BYTES;
    return pieces - TAG_BYTES * Math.ceilDiv(pieces, (long) PIECE_BYTES + TAG_BYTES);
  }

  /** Writes the content encrypted; closes neither. */
  void encrypt(InputStream content, OutputStream sealed) throws IOException {
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    sealed.write(MAGIC);
    sealed.write(salt);
    var _ = convert(Cipher.ENCRYPT_MODE, salt, PIECE_BYTES, content, sealed);
  }

  /**
   * Writes the content as it was; closes neither. False when it was written with another key, or
   * has been changed since: then what was written is worth nothing.
   */
  boolean decrypt(InputStream sealed, OutputStream content) throws IOException {
    byte[] header = sealed.readNBytes(HEADER_BYTES);
    if (!isOn(header)) {
      return false;
    }
    byte[] salt = Arrays.copyOfRange(header, MAGIC.length, HEADER_BYTES);
    return convert(Cipher.DECRYPT_MODE, salt, PIECE_BYTES + TAG_BYTES, sealed, content);
  }

  private byte[] hmac(byte[] text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(key);
      return mac.doFinal(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HmacSHA256", e);
    }
  }

  /** False when a piece is not what this key has encrypted. */
  private boolean convert(int mode, byte[] salt, int pieceBytes, InputStream from, OutputStream to)
      throws IOException {
    var own = new SecretKeySpec(hmac(salt), "AES");
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      byte[] piece = from.readNBytes(pieceBytes);
      for (int number = 0; ; number++) {
        byte[] next = from.readNBytes(pieceBytes);
        int last = next.length == 0 ? 1 : 0;
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(number).putInt(last).array();
        cipher.init(mode, own, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        to.write(cipher.doFinal(piece));
        if (last == 1) {
          return true;
        }
        piece = next;
      }
    } catch (AEADBadTagException e) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-GCM", e);
    }
  }
}
