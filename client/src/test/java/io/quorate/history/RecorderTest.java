package io.quorate.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecorderTest {
  @TempDir Path directory;

  private Path file() {
    return directory.resolve("history.jsonl");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void allRecordersSampleTheSameKeys() throws IOException {
    var options = RecorderOptions.DEFAULTS.withSampleRatio(0.25);
    try (var first = Recorder.open(file(), "", options);
        var second = Recorder.open(directory.resolve("other"), "", options)) {
      var sampled = 0;
      for (var i = 0; i < 10_000; i++) {
        var key = "user:" + i;
        assertEquals(first.samples(key), second.samples(key));
        assertEquals(first.samples(key), first.invoke(OperationKind.READ, key, null).isRecorded());
        sampled += first.samples(key) ? 1 : 0;
      }
      assertTrue(sampled > 2_000 && sampled < 3_000, sampled + " of 10,000 keys were sampled");
      assertEquals(10_000 - sampled, first.statistics().unsampled());
    }
  }

  @Test
  void hashedAndLargeValuesCanBeComparedButNotRead() throws IOException {
    try (var plain = Recorder.open(file(), "", RecorderOptions.DEFAULTS);
        var hashing =
            Recorder.open(
                directory.resolve("hashed"), "", RecorderOptions.DEFAULTS.withHashedValues())) {
      assertEquals("secret", plain.value(bytes("secret")));
      assertEquals("0x00ff", plain.value(new byte[] {0, (byte) 0xff}));
      assertNotEquals(plain.value(bytes("0x00ff")), plain.value(new byte[] {0, (byte) 0xff}));
      assertEquals(33, hashing.value(bytes("secret")).length());
      assertEquals(hashing.value(bytes("secret")), hashing.value(bytes("secret")));
      assertNotEquals(hashing.value(bytes("secret")), hashing.value(bytes("other")));
      assertEquals(33, plain.value(new byte[100_000]).length());
    }
  }

  @Test
  void closeFailsIfTheWriterFailed() {
    var failing =
        new BufferedWriter(Writer.nullWriter()) {
          @Override
          public void write(String text, int from, int length) {
            throw new IllegalStateException("simulated unchecked write failure");
          }
        };
    var recorder = new Recorder(file(), "", RecorderOptions.DEFAULTS, failing);
    recorder.invoke(OperationKind.WRITE, "a", "1").ok(OperationCompletion.NONE);
    assertThrows(IOException.class, recorder::close);
  }

  @Test
  void rejectsAnExistingFile() throws IOException {
    Files.createFile(file());
    assertThrows(
        FileAlreadyExistsException.class,
        () -> Recorder.open(file(), "", RecorderOptions.DEFAULTS).close());
  }
}
