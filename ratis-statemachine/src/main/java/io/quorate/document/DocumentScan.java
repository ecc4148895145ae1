package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.Document;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.function.Predicate;

/** Reads the documents of a collection in ID order, without their vectors. */
public final class DocumentScan {
  private DocumentScan() {}

  /**
   * Visits the documents whose UTF-8 ID is at least {@code from}, until the visitor returns false.
   * A collection that does not exist has no documents.
   */
  public static void visit(
      StateReader state, String name, Bytes from, boolean idsOnly, Predicate<Document> visitor) {
    StoredCollection collection = StoredCollection.find(state, name);
    if (collection == null) {
      return;
    }
    Bytes prefix = Keyspace.documents(collection.number());
    state.scan(
        ColumnFamily.DOCUMENT,
        prefix.concat(from),
        prefix.prefixEnd(),
        (key, value) -> {
          String id = key.from(prefix.size()).utf8();
          DocumentRecord record = DocumentRecord.decode(value.bytes());
          return visitor.test(
              idsOnly
                  ? DocumentQuery.idOnly(id, record)
                  : DocumentQuery.full(state, collection, id, record, false));
        });
  }
}
