package io.quorate.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the entry version that document batches require, so that nodes of an older release never
 * receive a batch that they cannot decode.
 */
class DocumentBatchVersionTest {
  private static final Document A = Document.newBuilder().setId("a").build();

  private static DocumentOperation.Put put(Document... documents) {
    return new DocumentOperation.Put("c", List.of(documents), Precondition.NONE);
  }

  private static DocumentOperation.Delete delete(String... ids) {
    return new DocumentOperation.Delete(
        "c", List.of(ids), Precondition.NONE, Fields.getDefaultInstance());
  }

  private static int minVersionInTransaction(KvOperation.Step step) {
    return new KvOperation.Transaction(List.of(), List.of(), List.of(step)).minEntryVersion();
  }

  @Test
  void emptyBatchesAndRepeatedPutsNeedTheNewVersion() {
    assertEquals(Entry.FLEXIBLE_BATCHES, put().minEntryVersion());
    assertEquals(Entry.FLEXIBLE_BATCHES, put(A, A).minEntryVersion());
    assertEquals(Entry.FLEXIBLE_BATCHES, delete().minEntryVersion());
    assertEquals(Entry.FLEXIBLE_BATCHES, minVersionInTransaction(put(A, A)));
    assertEquals(Entry.FLEXIBLE_BATCHES, minVersionInTransaction(delete()));
  }

  @Test
  void otherBatchesKeepTheirVersion() {
    assertEquals(Entry.DOCUMENTS, put(A).minEntryVersion());
    assertEquals(Entry.DOCUMENTS, minVersionInTransaction(put(A)));
    assertEquals(delete("a"), delete("a", "a"));
    assertEquals(Entry.DOCUMENTS, delete("a", "a").minEntryVersion());
  }
}
