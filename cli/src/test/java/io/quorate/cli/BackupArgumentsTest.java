package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the backup commands check before they contact a node. */
@Isolated("sets user.name")
class BackupArgumentsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create OWNED --endpoints=127.0.0.1:1 --timeout=1s",
        "prune OWNED --keep=1",
        "restore OWNED --in-place --accept-loss --endpoints=127.0.0.1:1 --timeout=1s",
        "restore OWNED --set=node.name=n1 --set=members=n1=127.0.0.1:7400 --set=node.data_dir=NEW",
        "restore NEW --set=node.name=n1 --set=members=n1=127.0.0.1:7400 --set=node.data_dir=OWNED"
      })
  void rootDoesNotWriteToAnotherUsersDirectory(String arguments) throws IOException {
    var owned = Files.createDirectory(directory.resolve("owned"));
    var user = System.getProperty("user.name");
    if (user.equals("root")) {
      var users = owned.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(owned, users.lookupPrincipalByName("nobody"));
    }
    var command = ("backup " + arguments).split(" ", -1);
    for (var i = 0; i < command.length; i++) {
      command[i] =
          command[i]
              .replace("NEW", directory.resolve("new").toString())
              .replace("OWNED", owned.toString());
    }

    CliResult result;
    System.setProperty("user.name", "root");
    try {
      result = CliResult.of(command);
    } finally {
      System.setProperty("user.name", user);
    }

    assertEquals(ExitCode.REFUSED, result.code(), result::toString);
    assertTrue(result.err().contains("sudo -u " + Files.getOwner(owned)), result::toString);
    try (var files = Files.walk(directory)) {
      assertEquals(List.of(directory, owned), files.toList());
    }
  }

  @Test
  void aTimeMayHaveASpaceInsteadOfTheLetterT() {
    var result =
        CliResult.of("backup", "verify", directory.toString(), "--at=2026-12-31 19:00:00+01:00");
    assertTrue(result.err().contains("2026-12-31T18:00:00Z"), result::toString);
  }
}
