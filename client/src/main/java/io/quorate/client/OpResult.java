package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Reports the result of one operation in a transaction, or of a write whose outcome {@link
 * QuorateClient#resolve} determined. Immutable.
 */
public sealed interface OpResult {
  /** Reports the result of a put. */
  non-sealed interface Put extends OpResult {
    /** Returns the key's new version. */
    long version();

    /** Returns the revision of the write that created the key. */
    long createRevision();

    /** Returns the replaced record, if it was requested and the key existed. */
    Optional<KeyValue> previous();
  }

  /** Reports the result of a delete. */
  non-sealed interface Delete extends OpResult {
    /** Returns whether the key existed. */
    boolean deleted();

    /** Returns the deleted record, if it was requested and the key existed. */
    Optional<KeyValue> previous();
  }

  /** Reports the result of a range delete. */
  non-sealed interface DeleteRange extends OpResult {
    /** Returns the number of deleted keys. */
    long deleted();

    /** Returns whether keys remain in the range. */
    boolean more();

    /** Returns the key from which to continue if keys remain. */
    Bytes resume();
  }

  /** Reports the result of a get. */
  non-sealed interface Get extends OpResult {
    /** Returns the key's record; empty if the key does not exist. */
    Optional<KeyValue> kv();
  }

  /** Reports the result of reading or counting a range. */
  non-sealed interface GetRange extends OpResult {
    /** Returns the records, in the requested order; empty for a count. */
    List<KeyValue> kvs();

    /** Returns whether the range has more keys than the limit. */
    boolean more();

    /** Returns the number of keys that were read or counted. */
    long count();
  }

  /** Reports the result of a transaction. */
  non-sealed interface Transaction extends OpResult {
    /** Returns whether all comparisons held. */
    boolean succeeded();

    /** Returns the result of each operation in the branch that ran. */
    List<OpResult> results();
  }

  /** Reports the result of granting, renewing or revoking a lease. */
  non-sealed interface LeaseChange extends OpResult {
    /** Returns the affected lease. */
    Lease lease();

    /** Returns the number of attached keys that the operation deleted. */
    long keysDeleted();

    /** Returns whether the server is still deleting the lease's remaining keys. */
    boolean more();
  }

  /** Reports the result of writing documents. */
  non-sealed interface PutDocuments extends OpResult {
    /** Returns the new versions, in the order of the documents. */
    List<Long> versions();
  }

  /** Reports the result of updating documents. */
  non-sealed interface UpdateDocuments extends OpResult {
    /** Returns the new versions, in the order of the IDs. */
    List<Long> versions();
  }

  /** Reports the result of deleting documents. */
  non-sealed interface DeleteDocuments extends OpResult {
    /** Returns the number of deleted documents. */
    long deleted();

    /** Returns the number of IDs left for a later request; always 0 in a transaction. */
    int remaining();
  }

  /** Reports the result of creating, altering or dropping a collection. */
  non-sealed interface CollectionChange extends OpResult {
    /** Returns the affected collection. */
    CollectionInfo collection();
  }

  /** Reports the completion of an operation that has no result. */
  non-sealed interface Done extends OpResult {}
}
