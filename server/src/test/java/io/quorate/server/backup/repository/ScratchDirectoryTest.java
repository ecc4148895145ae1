package io.quorate.server.backup.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.backup.BackupStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScratchDirectoryTest {
  @TempDir Path temp;

  /** A separate process that holds a scratch directory until it is killed. */
  static final class Holder {
    private Holder() {}

    public static void main(String[] args) throws IOException {
      Files.writeString(
          new ScratchDirectory(Path.of(args[0])).directory().resolve("file"), "content");
      System.out.println("ready");
      var _ = System.in.read();
    }
  }

  @Test
  void deletesOnlyTheDirectoriesOfKilledProcesses() throws Exception {
    Process holder =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElse("java"),
                "-cp",
                System.getProperty("java.class.path"),
                Holder.class.getName(),
                temp.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var own = new ScratchDirectory(temp);
        var later = new ScratchDirectory(temp)) {
      assertEquals("ready", holder.inputReader(StandardCharsets.US_ASCII).readLine());
      Path ownDirectory = own.directory();
      assertEquals(2, countDirectories(), "the directory of a running process must not be deleted");
      holder.destroyForcibly().waitFor();
      assertEquals(ownDirectory, own.directory());
      assertTrue(Files.isDirectory(later.directory()));
      assertTrue(Files.isDirectory(ownDirectory));
      assertEquals(2, countDirectories());
    } finally {
      holder.destroyForcibly();
    }
    assertEquals(0, countDirectories());
  }

  private long countDirectories() throws IOException {
    try (Stream<Path> all = Files.list(temp)) {
      return all.count();
    }
  }

  @Test
  void reportsInsufficientSpaceUpFront() {
    var failure =
        assertThrows(IOException.class, () -> BackupStore.requireSpace(temp, Long.MAX_VALUE));
    assertTrue(String.valueOf(failure.getMessage()).startsWith(temp + " has only"));
  }
}
