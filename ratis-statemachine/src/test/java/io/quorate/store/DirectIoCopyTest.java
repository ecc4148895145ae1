package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectIoCopyTest {
  @Test
  void copiesFilesOfAlignedAndUnalignedSizes(@TempDir Path directory) throws IOException {
    for (int size : new int[] {0, 1, 4096, 4097, 2 << 20, (4 << 20) + 17}) {
      byte[] content = new byte[size];
      new Random(size).nextBytes(content);
      Path from = Files.write(directory.resolve("from"), content);
      Path to = directory.resolve("to" + size);
      assertEquals(Checkpoint.crc32c(from), DirectIoCopy.copy(from, to));
      assertArrayEquals(content, Files.readAllBytes(to));
    }
  }
}
