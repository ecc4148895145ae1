package io.quorate.server.replication.rollback;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.RolledBackRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollbackStoreTest {
  /**
   * Quorate releases that predate document support saved rolled-back writes in this keys-only
   * format.
   */
  @Test
  void readsARollbackThatContainsOnlyKeys(@TempDir Path directory) throws IOException {
    var lost =
        RolledBackRecord.newBuilder().setKey(ByteString.copyFromUtf8("k")).setLeaseId(7).build();
    Files.writeString(
        directory.resolve("epoch-1-a.txt"), "name: \"epoch-1-a\" node: \"n1\" keys: 1");
    try (var keys = Files.newOutputStream(directory.resolve("epoch-1-a.keys"))) {
      lost.writeDelimitedTo(keys);
    }
    var rollbacks = new RollbackStore(directory, "n1");
    assertEquals(1, rollbacks.handle(RollbackRequest.getDefaultInstance()).getRollbacksCount());
    var request = RollbackRequest.newBuilder().setName("epoch-1-a").build();
    assertEquals(List.of(lost), rollbacks.handle(request).getRecordsList());
  }

  @Test
  void aDamagedRollbackDoesNotHideTheOthers(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("epoch-1-a.txt"), "name: \"epoch-");
    Files.writeString(directory.resolve("epoch-2-b.txt"), "name: \"epoch-2-b\"");
    var listed = new RollbackStore(directory, "n1").handle(RollbackRequest.getDefaultInstance());
    assertEquals(1, listed.getRollbacksCount());
  }
}
