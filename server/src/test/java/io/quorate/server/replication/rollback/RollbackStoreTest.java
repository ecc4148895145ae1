package io.quorate.server.replication.rollback;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.LostRecord;
import io.quorate.proto.v1.RollbackRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollbackStoreTest {
  /** A node may have written it down before there were documents. */
  @Test
  void oneOfKeysAloneIsRead(@TempDir Path folder) throws IOException {
    var lost = LostRecord.newBuilder().setKey(ByteString.copyFromUtf8("k")).setLeaseId(7).build();
    Files.writeString(folder.resolve("epoch-1-a.txt"), "name: \"epoch-1-a\" node: \"n1\" keys: 1");
    try (var keys = Files.newOutputStream(folder.resolve("epoch-1-a.keys"))) {
      lost.writeDelimitedTo(keys);
    }
    var rollbacks = new RollbackStore(folder, "n1");
    assertEquals(1, rollbacks.answer(RollbackRequest.getDefaultInstance()).getRollbacksCount());
    var request = RollbackRequest.newBuilder().setName("epoch-1-a").build();
    assertEquals(List.of(lost), rollbacks.answer(request).getRecordsList());
  }

  @Test
  void aDamagedRollbackDoesNotHideTheOthers(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("epoch-1-a.txt"), "name: \"epoch-");
    Files.writeString(directory.resolve("epoch-2-b.txt"), "name: \"epoch-2-b\"");
    var listed = new RollbackStore(directory, "n1").answer(RollbackRequest.getDefaultInstance());
    assertEquals(1, listed.getRollbacksCount());
  }
}
