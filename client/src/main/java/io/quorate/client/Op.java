package io.quorate.client;

import io.quorate.proto.OperationInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Specifies one operation of a {@link Transaction}. Create operations with the static factory
 * methods. Immutable.
 */
public sealed interface Op {
  /** The types of operations. Each constant stands for the record of the same name. */
  enum Kind {
    /** {@link Put}. */
    PUT,
    /** {@link Delete}. */
    DELETE,
    /** {@link DeleteRange}. */
    DELETE_RANGE,
    /** {@link Get}. */
    GET,
    /** {@link GetRange}. */
    GET_RANGE,
    /** {@link Nested}. */
    NESTED,
    /** {@link PutDocuments}. */
    PUT_DOCUMENTS,
    /** {@link UpdateDocuments}. */
    UPDATE_DOCUMENTS,
    /** {@link DeleteDocuments}. */
    DELETE_DOCUMENTS
  }

  /**
   * Returns the type of this operation. Java 17 cannot switch over the records, but it checks that
   * a switch expression over their kinds is complete.
   *
   * @return the type
   */
  Kind kind();

  /**
   * Stores a value under a key.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param value the value, at most 1.5 MiB
   * @param leaseId the ID of the lease to attach the key to, or 0 for none
   * @param returnPrevious whether the result includes the replaced record
   * @param ttl the time after which the key is deleted, if any
   */
  record Put(Bytes key, Bytes value, long leaseId, boolean returnPrevious, Optional<Duration> ttl)
      implements Op {
    /**
     * Validates the time to live.
     *
     * @param ttl the time after which the key is deleted, 1 millisecond to 10 years
     * @throws IllegalArgumentException if the time to live is out of range, or is combined with a
     *     lease
     */
    public Put {
      PutOptions.checkTtl(ttl, leaseId);
    }

    /** Creates a put without a time to live. */
    public Put(Bytes key, Bytes value, long leaseId, boolean returnPrevious) {
      this(key, value, leaseId, returnPrevious, Optional.empty());
    }

    @Override
    public Kind kind() {
      return Kind.PUT;
    }
  }

  /**
   * Deletes a key.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param returnPrevious whether the result includes the deleted record
   */
  record Delete(Bytes key, boolean returnPrevious) implements Op {
    @Override
    public Kind kind() {
      return Kind.DELETE;
    }
  }

  /**
   * Deletes the first keys of a range, up to a limit.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @param end the end of the range, exclusive; empty for no upper bound
   * @param limit the maximum number of keys to delete, at most 1,000; 0 means 1,000
   */
  record DeleteRange(Bytes start, Bytes end, int limit) implements Op {
    /**
     * Validates the range.
     *
     * @throws IllegalArgumentException if the start key is empty
     */
    public DeleteRange {
      if (start.isEmpty()) {
        throw new IllegalArgumentException(
            "the start key or prefix of a range delete must not be empty");
      }
    }

    @Override
    public Kind kind() {
      return Kind.DELETE_RANGE;
    }
  }

  /**
   * Reads a key.
   *
   * @param key the key, 1 to 4,096 bytes
   */
  record Get(Bytes key) implements Op {
    @Override
    public Kind kind() {
      return Kind.GET;
    }
  }

  /**
   * Reads or counts the keys of a range.
   *
   * @param options the range, order and limit; the page size does not apply
   * @param countOnly whether to return only the number of keys
   */
  record GetRange(ScanOptions options, boolean countOnly) implements Op {
    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if they have a revision, or a count has a limit
     */
    public GetRange {
      if (options.revision() != 0) {
        throw new IllegalArgumentException(
            "a transaction cannot read at a past revision; use Kv.scan");
      }
      if (countOnly && options.limit() != 0) {
        throw new IllegalArgumentException("a count in a transaction cannot have a limit");
      }
    }

    @Override
    public Kind kind() {
      return Kind.GET_RANGE;
    }
  }

  /**
   * Runs a transaction within another one.
   *
   * @param transaction the inner transaction
   */
  record Nested(Transaction transaction) implements Op {
    /**
     * Validates the depth.
     *
     * @throws IllegalArgumentException if the enclosing transaction would have more than 8 levels
     */
    public Nested {
      // A node cannot even parse a much deeper request, and would fail other calls along with it.
      if (transaction.depth() >= OperationInfo.MAX_DEPTH) {
        throw new IllegalArgumentException(
            "a transaction can have at most " + OperationInfo.MAX_DEPTH + " levels");
      }
    }

    @Override
    public Kind kind() {
      return Kind.NESTED;
    }
  }

  /**
   * Creates or replaces documents.
   *
   * @param collection the name of the collection
   * @param documents the documents to write; a transaction may contain at most 1,000
   */
  record PutDocuments(String collection, List<Document> documents) implements Op {
    /** Creates the operation, copying the list of documents. */
    public PutDocuments {
      documents = List.copyOf(documents);
    }

    @Override
    public Kind kind() {
      return Kind.PUT_DOCUMENTS;
    }
  }

  /**
   * Changes metadata fields of existing documents, as {@link
   * DocumentCollection#updateMetadata(List, Map, List)} does. If a document does not exist, the
   * transaction fails and changes nothing.
   *
   * @param collection the name of the collection
   * @param ids the distinct IDs of the documents; a transaction may contain at most 1,000
   * @param set the values to set, by field name or dotted path
   * @param remove the field names or dotted paths to remove
   */
  record UpdateDocuments(
      String collection, List<String> ids, Map<String, ?> set, List<String> remove) implements Op {
    /**
     * Creates the operation, copying its arguments.
     *
     * @throws IllegalArgumentException if a value cannot be converted, or a field is both set and
     *     removed
     */
    public UpdateDocuments {
      ids = List.copyOf(ids);
      set = MetadataValues.metadata(set);
      remove = List.copyOf(remove);
      for (var field : remove) {
        if (set.containsKey(field)) {
          throw new IllegalArgumentException("field \"" + field + "\" is both set and removed");
        }
      }
    }

    @Override
    public Kind kind() {
      return Kind.UPDATE_DOCUMENTS;
    }
  }

  /**
   * Deletes documents by ID.
   *
   * @param collection the name of the collection
   * @param ids the IDs of the documents to delete; a transaction may contain at most 1,000
   */
  record DeleteDocuments(String collection, List<String> ids) implements Op {
    /** Creates the operation, copying the list of IDs. */
    public DeleteDocuments {
      ids = List.copyOf(ids);
    }

    @Override
    public Kind kind() {
      return Kind.DELETE_DOCUMENTS;
    }
  }

  /**
   * Returns an operation that stores a value without a lease.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param value the value, at most 1.5 MiB
   */
  static Op put(Bytes key, Bytes value) {
    return new Put(key, value, 0, false);
  }

  /**
   * Returns an operation that stores a string without a lease.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @param value the value, at most 1.5 MiB in UTF-8
   */
  static Op put(String key, String value) {
    return put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /**
   * Returns an operation that stores a string and attaches the key to a lease.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @param value the value, at most 1.5 MiB in UTF-8
   * @param leaseId the ID of the lease to attach the key to, or 0 for none
   */
  static Op put(String key, String value, long leaseId) {
    return new Put(Bytes.utf8(key), Bytes.utf8(value), leaseId, false);
  }

  /**
   * Returns an operation that stores a string with a time to live.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @param value the value, at most 1.5 MiB in UTF-8
   * @param ttl the time after which the key is deleted, 1 millisecond to 10 years
   * @throws IllegalArgumentException if the time to live is out of range
   */
  static Op put(String key, String value, Duration ttl) {
    return new Put(Bytes.utf8(key), Bytes.utf8(value), 0, false, Optional.of(ttl));
  }

  /**
   * Returns an operation that deletes a key.
   *
   * @param key the key, 1 to 4,096 bytes
   */
  static Op delete(Bytes key) {
    return new Delete(key, false);
  }

  /**
   * Returns an operation that deletes a string key.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   */
  static Op delete(String key) {
    return delete(Bytes.utf8(key));
  }

  /**
   * Returns an operation that deletes up to 1,000 keys of a range. {@link
   * OpResult.DeleteRange#more} says whether keys remain.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @param end the end of the range, exclusive; must not be empty
   * @throws IllegalArgumentException if either bound is empty
   */
  static Op deleteRange(Bytes start, Bytes end) {
    if (end.isEmpty()) {
      throw new IllegalArgumentException("the end key of a range delete must not be empty");
    }
    return new DeleteRange(start, end, 0);
  }

  /**
   * Returns an operation that deletes up to 1,000 keys that start with a prefix. {@link
   * OpResult.DeleteRange#more} says whether keys remain.
   *
   * @param prefix the key prefix; must not be empty
   * @throws IllegalArgumentException if the prefix is empty
   */
  static Op deletePrefix(String prefix) {
    var start = Bytes.utf8(prefix);
    return new DeleteRange(start, start.prefixEnd(), 0);
  }

  /**
   * Returns an operation that creates or replaces documents.
   *
   * @param documents the documents to write; a transaction may contain at most 1,000
   */
  static Op upsert(String collection, Document... documents) {
    return new PutDocuments(collection, List.of(documents));
  }

  /**
   * Returns an operation that adds or overwrites metadata fields of an existing document.
   *
   * @param set the values to set, by field name or dotted path
   * @throws IllegalArgumentException if a value cannot be converted
   */
  static Op updateMetadata(String collection, String id, Map<String, ?> set) {
    return new UpdateDocuments(collection, List.of(id), set, List.of());
  }

  /**
   * Returns an operation that deletes documents by ID.
   *
   * @param ids the IDs of the documents to delete; a transaction may contain at most 1,000
   */
  static Op deleteDocuments(String collection, String... ids) {
    return new DeleteDocuments(collection, List.of(ids));
  }

  /**
   * Returns an operation that reads a key.
   *
   * @param key the key, 1 to 4,096 bytes
   */
  static Op get(Bytes key) {
    return new Get(key);
  }

  /**
   * Returns an operation that reads a string key.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   */
  static Op get(String key) {
    return get(Bytes.utf8(key));
  }

  /**
   * Returns an operation that reads the keys of a range. There are no pages: if the keys up to the
   * limit are too many or too large, the transaction fails with {@link TooLargeException}.
   *
   * @throws IllegalArgumentException if the options have a revision
   */
  static Op getRange(ScanOptions options) {
    return new GetRange(options, false);
  }

  /**
   * Returns an operation that counts the keys of a range, as {@link OpResult.GetRange#count}.
   *
   * @throws IllegalArgumentException if the options have a limit or a revision
   */
  static Op count(ScanOptions options) {
    return new GetRange(options, true);
  }

  /**
   * Returns an operation that runs a nested transaction, whose result is an {@link
   * OpResult.Transaction}. Its comparisons see the state before the outermost transaction, whereas
   * its operations see the effects of earlier operations.
   *
   * @throws IllegalArgumentException if the enclosing transaction would have more than 8 levels
   */
  static Op transaction(Transaction transaction) {
    return new Nested(transaction);
  }
}
