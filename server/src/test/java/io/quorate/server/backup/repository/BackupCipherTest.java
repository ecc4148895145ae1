package io.quorate.server.backup.repository;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupCipherTest {
  /** The plaintext sizes that fill exactly one segment, and exactly two. */
  private static final int ONE = 65_536 - 40 - 16;

  private static final int TWO = ONE + 65_536 - 16;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, ONE - 1, ONE, ONE + 1, TWO, TWO + 1})
  void decryptsOnlyTheCompleteCiphertextOfTheSameKey(int size) throws IOException {
    BackupCipher cipher = cipher("a");
    byte[] content = new byte[size];
    new Random(size).nextBytes(content);
    var out = new ByteArrayOutputStream();
    cipher.encrypt(new ByteArrayInputStream(content), out);
    byte[] encrypted = out.toByteArray();

    assertEquals(size, BackupCipher.plaintextSize(encrypted.length));
    out.reset();
    assertTrue(cipher.decrypt(new ByteArrayInputStream(encrypted), out));
    assertArrayEquals(content, out.toByteArray());

    assertFalse(cipher("b").decrypt(new ByteArrayInputStream(encrypted), out));
    for (int length :
        new int[] {0, 4, 20, 44, 4 + 65_536, encrypted.length - 1, encrypted.length + 1}) {
      var resized = new ByteArrayInputStream(Arrays.copyOf(encrypted, length));
      assertEquals(length == encrypted.length, cipher.decrypt(resized, out), "length " + length);
    }
  }

  @Test
  void aReadErrorIsNotDamage() throws IOException {
    BackupCipher cipher = cipher("a");
    var out = new ByteArrayOutputStream();
    cipher.encrypt(new ByteArrayInputStream(new byte[TWO]), out);
    InputStream closed = InputStream.nullInputStream();
    closed.close();
    var failing =
        new SequenceInputStream(new ByteArrayInputStream(out.toByteArray(), 0, ONE), closed);

    assertThrows(IOException.class, () -> cipher.decrypt(failing, new ByteArrayOutputStream()));
  }

  private BackupCipher cipher(String digit) throws IOException {
    return BackupCipher.read(Files.writeString(directory.resolve("key"), digit.repeat(64)));
  }
}
