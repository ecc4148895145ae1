package io.quorate.server.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExceptionMessagesTest {
  @Test
  void addsTheReasonThatTheJdkOmits(@TempDir Path directory) {
    Path missing = directory.resolve("missing");
    IOException failure = assertThrows(IOException.class, () -> Files.readString(missing));
    assertEquals(missing + ": no such file or directory", ExceptionMessages.of(failure));
  }

  @Test
  void keepsTheReasonFromTheOperatingSystem() {
    var failure = new FileSystemException("/backups", null, "No space left on device");
    assertEquals("/backups: No space left on device", ExceptionMessages.of(failure));
  }

  @Test
  void namesTheUserThatWasDenied() {
    assertEquals(
        "/backups: permission denied for user " + System.getProperty("user.name"),
        ExceptionMessages.of(new AccessDeniedException("/backups")));
  }

  @Test
  void namesTheSystemdSettingThatMakesAPathWritable() {
    var failure = new FileSystemException("/backups", null, "Read-only file system");
    assertEquals(
        "/backups: Read-only file system (under systemd, add the directory to ReadWritePaths)",
        ExceptionMessages.of(failure));
  }

  @Test
  void describesTheCauseOfAFailedFuture() {
    var failure = new CompletionException(RequestException.refused("n1 is a witness"));
    assertEquals("n1 is a witness", ExceptionMessages.of(failure));
  }
}
