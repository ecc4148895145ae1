package io.quorate.engine;

import com.google.protobuf.ByteString;
import io.quorate.change.ChangeRecord;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.proto.internal.v1.DocumentChange;
import io.quorate.store.Hash128;
import java.util.ArrayList;
import java.util.List;

/** Extracts document updates from change log records, for maintaining search indexes. */
public final class DocumentUpdateExtractor {
  private DocumentUpdateExtractor() {}

  /**
   * Extracts the document updates of the named collection from the change log records. If the
   * collection was dropped and recreated, the result may include updates from both before and after
   * the drop.
   */
  public static List<DocumentUpdate> of(String collection, List<ChangeRecord> changes) {
    var updates = new ArrayList<DocumentUpdate>();
    for (ChangeRecord record : changes) {
      DocumentChange change = record.change().getDocument();
      if (record.change().hasDocument() && change.getCollection().equals(collection)) {
        updates.add(
            new DocumentUpdate(
                record.counter(),
                change.getDocument().getId(),
                hash(change.getPreviousVector()),
                hash(change.getVector())));
      }
    }
    return updates;
  }

  private static Hash128 hash(ByteString bytes) {
    return bytes.isEmpty() ? Hash128.ZERO : Hash128.read(bytes.toByteArray(), 0);
  }
}
