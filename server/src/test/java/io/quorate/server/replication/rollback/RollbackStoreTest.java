package io.quorate.server.replication.rollback;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.Rollback;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollbackStoreTest {

  @Test
  void aDamagedEarlierOrNewerRollbackIsSkippedAndDoesNotHideTheOthers(@TempDir Path directory)
      throws IOException {
    Files.writeString(directory.resolve("epoch-1-a.txt"), "name: \"epoch-");
    Files.writeString(directory.resolve("epoch-2-b.txt"), "name: \"epoch-2-b\"");
    Files.writeString(
        directory.resolve("epoch-3-c.txt"), "name: \"epoch-3-c\" format: " + RollbackStore.FORMAT);
    Files.writeString(
        directory.resolve("epoch-4-d.txt"),
        "name: \"epoch-4-d\" format: " + (RollbackStore.FORMAT + 1));
    var listed = new RollbackStore(directory, "n1").list();
    assertEquals(
        List.of("epoch-3-c"), listed.getRollbacksList().stream().map(Rollback::getName).toList());
  }
}
