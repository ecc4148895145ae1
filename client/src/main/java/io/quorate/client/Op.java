package io.quorate.client;

import static io.quorate.client.internal.ProtoEncoder.bytes;

import io.quorate.client.internal.DocumentCodec;
import io.quorate.client.internal.ProtoEncoder;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.Operation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Specifies one operation of a {@link Transaction}. Create operations with the static factory
 * methods. Immutable.
 */
public final class Op extends WrappedValue {
  private static final int MAX_DELETED_KEYS = 1000;

  private Op(Operation.Builder message) {
    super(message.build());
  }

  Operation message() {
    return (Operation) content;
  }

  /**
   * Returns an operation that stores a value without a lease.
   *
   * @param key the key, 1 to 16,384 bytes
   * @param value the value, at most 1.5 MiB
   */
  public static Op put(Bytes key, Bytes value) {
    return put(key, value, PutOptions.defaults());
  }

  /**
   * Returns an operation that stores a value with the given options.
   *
   * @throws IllegalArgumentException if the options have a condition; use {@link Compare} instead
   */
  public static Op put(Bytes key, Bytes value, PutOptions options) {
    rejectCondition(options.message().hasPrecondition());
    return new Op(Operation.newBuilder().setPut(ProtoEncoder.put(key, value, options)));
  }

  /**
   * Returns an operation that stores a string without a lease.
   *
   * @param key the key, 1 to 16,384 bytes in UTF-8
   * @param value the value, at most 1.5 MiB in UTF-8
   */
  public static Op put(String key, String value) {
    return put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /**
   * Returns an operation that stores a string and attaches the key to a lease.
   *
   * @param key the key, 1 to 16,384 bytes in UTF-8
   * @param value the value, at most 1.5 MiB in UTF-8
   * @param leaseId the ID of the lease to attach the key to, or 0 for none
   */
  public static Op put(String key, String value, long leaseId) {
    return put(Bytes.utf8(key), Bytes.utf8(value), PutOptions.defaults().withLeaseId(leaseId));
  }

  /**
   * Returns an operation that stores a string with a time to live.
   *
   * @param key the key, 1 to 16,384 bytes in UTF-8
   * @param value the value, at most 1.5 MiB in UTF-8
   * @param ttl the time after which the key is deleted, 1 millisecond to 10 years
   * @throws IllegalArgumentException if the time to live is out of range
   */
  public static Op put(String key, String value, Duration ttl) {
    return put(Bytes.utf8(key), Bytes.utf8(value), PutOptions.defaults().withTtl(ttl));
  }

  /**
   * Returns an operation that deletes a key.
   *
   * @param key the key, 1 to 16,384 bytes
   */
  public static Op delete(Bytes key) {
    return delete(key, DeleteOptions.defaults());
  }

  /**
   * Returns an operation that deletes a key with the given options.
   *
   * @throws IllegalArgumentException if the options have a condition; use {@link Compare} instead
   */
  public static Op delete(Bytes key, DeleteOptions options) {
    rejectCondition(options.message().hasPrecondition());
    return new Op(Operation.newBuilder().setDelete(ProtoEncoder.delete(key, options)));
  }

  private static void rejectCondition(boolean hasCondition) {
    if (hasCondition) {
      throw new IllegalArgumentException(
          "an operation in a transaction cannot have a condition; use Transaction.when");
    }
  }

  /**
   * Returns an operation that deletes a string key.
   *
   * @param key the key, 1 to 16,384 bytes in UTF-8
   */
  public static Op delete(String key) {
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
  public static Op deleteRange(Bytes start, Bytes end) {
    if (end.isEmpty()) {
      throw new IllegalArgumentException("the end key of a range delete must not be empty");
    }
    return deleteRange(start, end, MAX_DELETED_KEYS);
  }

  /**
   * Returns an operation that deletes the first keys of a range, up to a limit.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @param end the end of the range, exclusive; empty for no upper bound
   * @param limit the maximum number of keys to delete, 1 to 1,000
   * @throws IllegalArgumentException if the start key is empty, or the limit is out of range
   */
  public static Op deleteRange(Bytes start, Bytes end, int limit) {
    if (start.isEmpty()) {
      throw new IllegalArgumentException(
          "the start key or prefix of a range delete must not be empty");
    }
    Ranges.between("limit", limit, 1, MAX_DELETED_KEYS);
    return new Op(
        Operation.newBuilder().setDeleteRange(ProtoEncoder.deleteRange(start, end, limit)));
  }

  /**
   * Returns an operation that deletes up to 1,000 keys that start with a prefix. {@link
   * OpResult.DeleteRange#more} says whether keys remain.
   *
   * @param prefix the key prefix; must not be empty
   * @throws IllegalArgumentException if the prefix is empty
   */
  public static Op deletePrefix(String prefix) {
    var start = Bytes.utf8(prefix);
    return deleteRange(start, start.prefixEnd(), MAX_DELETED_KEYS);
  }

  /**
   * Returns an operation that creates or replaces documents.
   *
   * @param documents the documents to write; a transaction may contain at most 1,000
   */
  public static Op upsert(String collection, Document... documents) {
    return new Op(
        Operation.newBuilder().setPutDocuments(DocumentCodec.put(collection, List.of(documents))));
  }

  /**
   * Returns an operation that adds or overwrites metadata fields of an existing document.
   *
   * @param set the values to set, by field name or dotted path
   * @throws IllegalArgumentException if a value cannot be converted
   */
  public static Op updateMetadata(String collection, String id, Map<String, ?> set) {
    return updateMetadata(collection, List.of(id), set, List.of());
  }

  /**
   * Returns an operation that works like {@link DocumentCollection#updateMetadata(List, Map,
   * List)}. If a document does not exist, the transaction fails and changes nothing.
   *
   * @param ids the distinct IDs of the documents; a transaction may contain at most 1,000
   * @throws IllegalArgumentException if a value cannot be converted, or a field is both set and
   *     removed
   */
  public static Op updateMetadata(
      String collection, List<String> ids, Map<String, ?> set, List<String> unset) {
    return new Op(
        Operation.newBuilder()
            .setUpdateDocuments(DocumentCodec.update(collection, ids, set, unset)));
  }

  /**
   * Returns an operation that deletes documents by ID.
   *
   * @param ids the IDs of the documents to delete; a transaction may contain at most 1,000
   */
  public static Op deleteDocuments(String collection, String... ids) {
    var delete = DeleteDocuments.newBuilder().setCollection(collection);
    return new Op(
        Operation.newBuilder()
            .setDeleteDocuments(delete.addAllIds(DocumentCodec.ids(List.of(ids)))));
  }

  /**
   * Returns an operation that reads a key.
   *
   * @param key the key, 1 to 16,384 bytes
   */
  public static Op get(Bytes key) {
    return new Op(Operation.newBuilder().setGet(Get.newBuilder().setKey(bytes(key))));
  }

  /**
   * Returns an operation that reads a string key.
   *
   * @param key the key, 1 to 16,384 bytes in UTF-8
   */
  public static Op get(String key) {
    return get(Bytes.utf8(key));
  }

  /**
   * Returns an operation that reads the keys of a range. There are no pages: if the keys up to the
   * limit are too many or too large, the transaction fails with {@link TooLargeException}.
   *
   * @throws IllegalArgumentException if the options have a revision
   */
  public static Op getRange(ScanOptions options) {
    return new Op(Operation.newBuilder().setGetRange(range(options)));
  }

  /**
   * Returns an operation that counts the keys of a range, as {@link OpResult.GetRange#count}.
   *
   * @throws IllegalArgumentException if the options have a limit or a revision
   */
  public static Op count(ScanOptions options) {
    if (options.limit() != 0) {
      throw new IllegalArgumentException("a count in a transaction cannot have a limit");
    }
    return new Op(Operation.newBuilder().setGetRange(range(options).setCountOnly(true)));
  }

  /**
   * Returns an operation that runs a nested transaction, whose result is an {@link
   * OpResult.Transaction}. Its comparisons see the state before the outermost transaction, whereas
   * its operations see the effects of earlier operations.
   *
   * @throws IllegalArgumentException if the enclosing transaction would have more than 8 levels
   */
  public static Op transaction(Transaction transaction) {
    var nested = new Op(Operation.newBuilder().setTransaction(transaction.message()));
    // A node cannot even parse a much deeper request, and would fail other calls along with it.
    if (depth(nested.message()) >= OperationInfo.MAX_DEPTH) {
      throw new IllegalArgumentException(
          "a transaction can have at most " + OperationInfo.MAX_DEPTH + " levels");
    }
    return nested;
  }

  /** Returns the number of levels of transactions in an operation. */
  private static int depth(Operation operation) {
    if (!operation.hasTransaction()) {
      return 0;
    }
    var nested = operation.getTransaction();
    return 1
        + Stream.concat(nested.getThenList().stream(), nested.getOtherwiseList().stream())
            .mapToInt(Op::depth)
            .max()
            .orElse(0);
  }

  private static GetRange.Builder range(ScanOptions options) {
    var scan = options.message();
    if (scan.getAtRevision() != 0) {
      throw new IllegalArgumentException(
          "a transaction cannot read at a past revision; use Kv.scan");
    }
    return GetRange.newBuilder()
        .setStart(scan.getStart())
        .setEnd(scan.getEnd())
        .setLimit(scan.getLimit())
        .setKeysOnly(scan.getKeysOnly())
        .setDescending(scan.getDescending());
  }
}
