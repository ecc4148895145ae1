package io.quorate.server.backup.repository;

import com.google.common.hash.Hashing;
import com.google.crypto.tink.StreamingAead;
import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Encrypts and authenticates backup files of any size. An encrypted file is "QBK1", followed by
 * Tink's AES-256-GCM-HKDF streaming ciphertext, whose segments cannot be removed, reordered or
 * appended without detection.
 */
public final class BackupCipher {
  private static final byte[] MAGIC = {'Q', 'B', 'K', '1'};
  private static final int SEGMENT_BYTES = 64 << 10;

  // The sizes that Tink's format specifies for a 256-bit key.
  private static final int HEADER_BYTES = 40;
  private static final int TAG_BYTES = 16;

  private final StreamingAead aead;
  private final String id;

  private BackupCipher(byte[] key) {
    try {
      this.aead = new AesGcmHkdfStreaming(key, "HmacSha256", key.length, SEGMENT_BYTES, 0);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is unavailable in this JDK", e);
    }
    this.id =
        Hashing.hmacSha256(key)
            .hashString("id", StandardCharsets.US_ASCII)
            .toString()
            .substring(0, 8);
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
    return id;
  }

  /** Returns whether the content starts like the output of {@link #encrypt}. */
  public static boolean isEncrypted(byte[] content) {
    return content.length >= MAGIC.length
        && Arrays.equals(content, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  /** Returns the plaintext size of an encrypted file with the given size. */
  static long plaintextSize(long encryptedBytes) {
    // The header is part of the first segment.
    long segmentedBytes = encryptedBytes - MAGIC.length;
    return segmentedBytes - HEADER_BYTES - TAG_BYTES * Math.ceilDiv(segmentedBytes, SEGMENT_BYTES);
  }

  /** Encrypts the input stream to the output stream, and closes the output. */
  void encrypt(InputStream content, OutputStream ciphertext) throws IOException {
    ciphertext.write(MAGIC);
    try (OutputStream encrypting = aead.newEncryptingStream(ciphertext, MAGIC)) {
      content.transferTo(encrypting);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot encrypt a backup file", e);
    }
  }

  /**
   * Decrypts the input stream to the output stream, without closing either. Returns false if the
   * input was encrypted with another key or has been modified, in which case the output must be
   * discarded.
   *
   * @throws IOException if the input cannot be read or the output cannot be written
   */
  boolean decrypt(InputStream ciphertext, OutputStream content) throws IOException {
    if (!isEncrypted(ciphertext.readNBytes(MAGIC.length))) {
      return false;
    }
    // Tink reports a failed authentication as an IOException, so read errors take another type.
    var input =
        new FilterInputStream(ciphertext) {
          @Override
          public int read(byte[] bytes, int offset, int length) {
            try {
              return in.read(bytes, offset, length);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        };
    InputStream decrypting;
    try {
      decrypting = aead.newDecryptingStream(input, MAGIC);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot decrypt a backup file", e);
    }
    byte[] buffer = new byte[SEGMENT_BYTES];
    while (true) {
      int length;
      try {
        length = decrypting.read(buffer);
      } catch (IOException notAuthentic) {
        return false;
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
      if (length < 0) {
        return true;
      }
      content.write(buffer, 0, length);
    }
  }
}
