package io.quorate.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BearerTokenTest {
  private final BearerToken token = BearerToken.generate();

  @TempDir Path directory;

  @Test
  void readsAGeneratedTokenFromAFile() throws IOException {
    Path file = Files.writeString(directory.resolve("token"), token.secretText() + "\n");
    assertArrayEquals(token.hash(), BearerToken.read(file).hash());
    assertNotEquals(token.id(), BearerToken.generate().id());
  }

  @Test
  void neverPrintsTheSecret() throws IOException {
    assertEquals("token " + token.id(), token.toString());
    Path file = Files.writeString(directory.resolve("token"), token.secretText() + "x");
    var error = assertThrows(TlsConfigException.class, () -> BearerToken.read(file));
    assertFalse(error.toString().contains(token.secretText()));
  }
}
