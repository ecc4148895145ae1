package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.document.DocumentQuery;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.Longs;
import io.quorate.store.StateReader;

/**
 * What users know a record by.
 *
 * @param kind key, document, index (what finds the document), collection, lease or session
 * @param collection of a document
 * @param key the key, or the id of the document, lease or session
 */
public record RecordName(String kind, String collection, Bytes key) {
  static RecordName of(StateReader state, ColumnFamily space, Bytes key) {
    return switch (space) {
      case KV -> new RecordName("key", "", key);
      case LEASE -> new RecordName("lease", "", id(key));
      case SESSION -> new RecordName("session", "", id(key));
      case VECTOR -> ofDocument(state, "document", Longs.get(key.array(), 0), key.from(8));
      case DOCUMENT ->
          switch (key.array()[0]) {
            case 'c' -> new RecordName("collection", "", key.from(1));
            case 'd' -> ofDocument(state, "document", Keyspace.first(key), key.from(9));
            case 'i' -> ofDocument(state, "index", Keyspace.first(key), afterLastZero(key));
            case 'v' -> ofDocument(state, "index", Keyspace.first(key), key.from(25));
            default -> ofDocument(state, "collection", Keyspace.first(key), Bytes.EMPTY);
          };
      case CHANGE, DIGEST, CLUSTER, META -> new RecordName(space.name(), "", key);
    };
  }

  private static RecordName ofDocument(StateReader state, String kind, long collection, Bytes id) {
    return new RecordName(kind, DocumentQuery.nameOf(state, collection), id);
  }

  /** Those that are sorted by time have it at the second place. */
  private static Bytes id(Bytes key) {
    long id = key.array()[0] == 'e' ? Keyspace.second(key) : Keyspace.first(key);
    return Bytes.utf8(Long.toUnsignedString(id));
  }

  private static Bytes afterLastZero(Bytes key) {
    int at = key.size();
    while (at > 0 && key.array()[at - 1] != 0) {
      at--;
    }
    return key.from(at);
  }
}
