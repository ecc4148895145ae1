package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.document.DocumentQuery;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;

/**
 * The user-facing identity of a stored record.
 *
 * @param kind one of key, document, index (an index record that refers to a document), collection,
 *     lease, session, idempotency-key, idempotency-quota or policy
 * @param collection the collection name for a document's records, otherwise empty
 * @param key the key, or the ID of the document, lease or session
 */
public record StoredRecordIdentity(String kind, String collection, Bytes key) {
  static StoredRecordIdentity of(StateReader state, ColumnFamily columnFamily, Bytes key) {
    return switch (columnFamily) {
      case KV -> new StoredRecordIdentity("key", "", key);
      case LEASE ->
          switch (key.array()[0]) {
            case 'a' -> new StoredRecordIdentity("policy", "", Bytes.utf8("auth"));
            case 't' -> new StoredRecordIdentity("key", "", Keyspace.userKey(key));
            default -> new StoredRecordIdentity("lease", "", id(key));
          };
      case SESSION ->
          switch (key.array()[0]) {
            case 'k', 'x' -> new StoredRecordIdentity("idempotency-key", "", afterLastZero(key));
            case 'u', 't' -> new StoredRecordIdentity("idempotency-quota", "", key.from(1));
            default -> new StoredRecordIdentity("session", "", id(key));
          };
      case VECTOR -> ofDocument(state, "document", BigEndianLongs.get(key.array(), 0), key.from(8));
      case DOCUMENT ->
          switch (key.array()[0]) {
            case 'a', 'c' -> new StoredRecordIdentity("collection", "", key.from(1));
            case 'd' -> ofDocument(state, "document", Keyspace.firstNumber(key), key.from(9));
            case 'i' -> ofDocument(state, "index", Keyspace.firstNumber(key), afterLastZero(key));
            case 'v' -> ofDocument(state, "index", Keyspace.firstNumber(key), key.from(25));
            default -> ofDocument(state, "collection", Keyspace.firstNumber(key), Bytes.EMPTY);
          };
      case CHANGE, DIGEST, CLUSTER, META -> new StoredRecordIdentity(columnFamily.name(), "", key);
    };
  }

  private static StoredRecordIdentity ofDocument(
      StateReader state, String kind, long collection, Bytes id) {
    return new StoredRecordIdentity(kind, DocumentQuery.nameOf(state, collection), id);
  }

  /**
   * Extracts the lease or session ID from a key. In an expiry key, the ID follows the expiration
   * time.
   */
  private static Bytes id(Bytes key) {
    long id = key.array()[0] == 'e' ? Keyspace.secondNumber(key) : Keyspace.firstNumber(key);
    return Bytes.utf8(Long.toUnsignedString(id));
  }

  private static Bytes afterLastZero(Bytes key) {
    int offset = key.size();
    while (offset > 0 && key.array()[offset - 1] != 0) {
      offset--;
    }
    return key.from(offset);
  }
}
