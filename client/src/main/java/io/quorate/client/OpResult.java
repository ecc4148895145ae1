package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Reports the result of one operation in a transaction, or of a write whose outcome {@link
 * QuorateClient#resolve} determined. Immutable.
 */
public sealed interface OpResult {
  /**
   * Reports the result of a put.
   *
   * @param version the key's new version
   * @param createRevision the revision of the write that created the key
   * @param previous the replaced record, if it was requested and the key existed
   */
  record Put(long version, long createRevision, Optional<KeyValue> previous) implements OpResult {}

  /**
   * Reports the result of a delete.
   *
   * @param deleted whether the key existed
   * @param previous the deleted record, if it was requested and the key existed
   */
  record Delete(boolean deleted, Optional<KeyValue> previous) implements OpResult {}

  /**
   * Reports the result of a range delete.
   *
   * @param deleted the number of deleted keys
   * @param more whether keys remain in the range
   * @param resume the key from which to continue if keys remain
   */
  record DeleteRange(long deleted, boolean more, Bytes resume) implements OpResult {}

  /**
   * Reports the result of a get.
   *
   * @param kv the key's record; empty if the key does not exist
   */
  record Get(Optional<KeyValue> kv) implements OpResult {}

  /**
   * Reports the result of reading or counting a range.
   *
   * @param kvs the records, in the requested order; empty for a count
   * @param more whether the range has more keys than the limit
   * @param count the number of keys that were read or counted
   */
  record GetRange(List<KeyValue> kvs, boolean more, long count) implements OpResult {
    /** Creates a result, copying the list. */
    public GetRange {
      kvs = List.copyOf(kvs);
    }
  }

  /**
   * Reports the result of a transaction.
   *
   * @param succeeded whether all comparisons held
   * @param results the result of each operation in the branch that ran
   */
  record Transaction(boolean succeeded, List<OpResult> results) implements OpResult {
    /** Creates a result, copying the list. */
    public Transaction {
      results = List.copyOf(results);
    }
  }

  /**
   * Reports the result of granting, renewing or revoking a lease.
   *
   * @param lease the affected lease
   * @param keysDeleted the number of attached keys that the operation deleted
   * @param more whether the server is still deleting the lease's remaining keys
   */
  record LeaseChange(Lease lease, long keysDeleted, boolean more) implements OpResult {}

  /**
   * Reports the result of writing documents.
   *
   * @param versions the new versions, in the order of the documents
   */
  record PutDocuments(List<Long> versions) implements OpResult {
    /** Creates a result, copying the list. */
    public PutDocuments {
      versions = List.copyOf(versions);
    }
  }

  /**
   * Reports the result of updating documents.
   *
   * @param versions the new versions, in the order of the IDs
   */
  record UpdateDocuments(List<Long> versions) implements OpResult {
    /** Creates a result, copying the list. */
    public UpdateDocuments {
      versions = List.copyOf(versions);
    }
  }

  /**
   * Reports the result of deleting documents.
   *
   * @param deleted the number of deleted documents
   * @param remaining the number of IDs left for a later request; always 0 in a transaction
   */
  record DeleteDocuments(long deleted, int remaining) implements OpResult {}

  /**
   * Reports the result of creating, altering or dropping a collection.
   *
   * @param collection the affected collection
   */
  record CollectionChange(CollectionInfo collection) implements OpResult {}

  /** Reports the completion of an operation that has no result. */
  record Done() implements OpResult {}
}
