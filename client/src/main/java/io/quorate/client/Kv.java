package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and writes keys and values. Obtain an instance from {@link QuorateClient#kv()}.
 *
 * <p>A key has 1 to 16,384 bytes, and a value at most 1.5 MiB, unless the nodes are configured with
 * a lower limit. A put that exceeds a limit throws {@link TooLargeException}. Strings are encoded
 * as UTF-8. Keys are ordered as unsigned bytes.
 *
 * <p>Instances are immutable and thread-safe. Methods that contact the cluster block until they
 * complete, and throw {@link QuorateException} if they fail or time out. For a write, {@link
 * QuorateException#outcome()} then says whether it may have been applied. The {@code with...}
 * methods return a new view and leave this one unchanged.
 *
 * <pre>{@code
 * Kv kv = client.kv();
 * kv.put("user:1", "Ada", PutOptions.defaults().ifAbsent());
 * KeyValue current = kv.get("user:1").kv().orElseThrow();
 * kv.put("user:1", "Grace", PutOptions.defaults().ifUnchanged(current));
 * Optional<String> name = kv.get("user:1").valueString();
 * }</pre>
 */
public interface Kv {
  /** Returns a view whose reads use the given consistency level. */
  Kv withConsistency(Consistency consistency);

  /**
   * Returns a view whose reads see at least the state that the token identifies.
   *
   * <p>If this view uses {@link Consistency#SESSION}, reads wait for the later of this token and
   * the session's own token. Any other consistency level is replaced by {@link
   * Consistency#atLeast}.
   */
  Kv withToken(ConsistencyToken token);

  /** Returns a view whose reads use the given read preference. */
  Kv withReadPreference(ReadPreference preference);

  /** Returns a view whose writes use the given write concern. */
  Kv withWriteConcern(WriteConcern concern);

  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries, from 1 ms to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  Kv withTimeout(Duration timeout);

  /**
   * Returns a view whose writes never throw the {@link WriteLostException} or {@link
   * RolledBackException} with which a client reports an earlier rollback once. Use it for
   * background work, so that the application's next call still receives that exception.
   */
  Kv withBackgroundWrites();

  /** {@return an asynchronous view with the same settings} */
  AsyncKv async();

  /**
   * Stores a value under a key, replacing any existing value.
   *
   * <p>Blocks until the write concern is met. Retries after a failover are deduplicated, so the
   * write is applied at most once.
   *
   * @param options the precondition, the lease, and whether to return the previous value
   * @return the key's new version, and a token for read-your-writes
   * @throws PreconditionFailedException if the precondition in {@code options} does not hold;
   *     nothing was written
   * @throws NotFoundException if the lease in {@code options} does not exist
   */
  PutResult put(Bytes key, Bytes value, PutOptions options);

  /**
   * Stores a value under a key unconditionally and without a lease. See {@link #put(Bytes, Bytes,
   * PutOptions)}.
   */
  default PutResult put(Bytes key, Bytes value) {
    return put(key, value, PutOptions.defaults());
  }

  /**
   * Stores a string under a key unconditionally and without a lease. See {@link #put(Bytes, Bytes,
   * PutOptions)}.
   */
  default PutResult put(String key, String value) {
    return put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /**
   * Stores a string under a key, with the given options. See {@link #put(Bytes, Bytes,
   * PutOptions)}.
   */
  default PutResult put(String key, String value, PutOptions options) {
    return put(Bytes.utf8(key), Bytes.utf8(value), options);
  }

  /**
   * Stores a byte array under a string key unconditionally and without a lease. See {@link
   * #put(Bytes, Bytes, PutOptions)}.
   */
  default PutResult put(String key, byte[] value) {
    return put(Bytes.utf8(key), Bytes.of(value));
  }

  /**
   * Stores a byte array under a string key, with the given options. See {@link #put(Bytes, Bytes,
   * PutOptions)}.
   */
  default PutResult put(String key, byte[] value, PutOptions options) {
    return put(Bytes.utf8(key), Bytes.of(value), options);
  }

  /**
   * Stores a byte array under a binary key unconditionally and without a lease. See {@link
   * #put(Bytes, Bytes, PutOptions)}.
   */
  default PutResult put(byte[] key, byte[] value) {
    return put(Bytes.of(key), Bytes.of(value));
  }

  /**
   * Stores a byte array under a binary key, with the given options. See {@link #put(Bytes, Bytes,
   * PutOptions)}.
   */
  default PutResult put(byte[] key, byte[] value, PutOptions options) {
    return put(Bytes.of(key), Bytes.of(value), options);
  }

  /**
   * Reads a key at this view's consistency level. A missing key is not an error.
   *
   * @return the key's record if the key exists, and the response header
   */
  GetResult get(Bytes key);

  /** Reads a string key. A missing key is not an error. See {@link #get(Bytes)}. */
  default GetResult get(String key) {
    return get(Bytes.utf8(key));
  }

  /** Reads a binary key. A missing key is not an error. See {@link #get(Bytes)}. */
  default GetResult get(byte[] key) {
    return get(Bytes.of(key));
  }

  /**
   * Reads a key as it was at a recent revision. The cluster needs the setting {@code
   * watch.previous_values}.
   *
   * @return the key's record if the key existed, and the response header of the current state
   * @throws CursorExpiredException if that state is not retained, or was rolled back
   * @throws FutureRevisionException if the revision is higher than that of the current state
   * @throws IllegalArgumentException if the revision is less than 1
   */
  GetResult get(Bytes key, long revision);

  /** Reads a string key as it was at a recent revision. See {@link #get(Bytes, long)}. */
  default GetResult get(String key, long revision) {
    return get(Bytes.utf8(key), revision);
  }

  /**
   * Reads several keys from one snapshot.
   *
   * @param keys at most 1,000 keys
   * @return the records in the order of the keys, and the response header
   * @throws TooLargeException if there are more than 1,000 keys, or their values exceed 4 MiB in
   *     total
   */
  MultiGetResult multiGet(List<Bytes> keys);

  /** Reads several string keys from one snapshot. See {@link #multiGet(List)}. */
  default MultiGetResult multiGet(String... keys) {
    return multiGet(List.of(keys).stream().map(Bytes::utf8).toList());
  }

  /**
   * Deletes a key. A missing key is not an error, unless the precondition requires the key to
   * exist.
   *
   * @param options the precondition, and whether to return the deleted value
   * @return a result that says whether the key existed, with a token for read-your-writes
   * @throws PreconditionFailedException if the precondition in {@code options} does not hold;
   *     nothing was written
   */
  DeleteResult delete(Bytes key, DeleteOptions options);

  /**
   * Deletes a key unconditionally. A missing key is not an error. See {@link #delete(Bytes,
   * DeleteOptions)}.
   */
  default DeleteResult delete(Bytes key) {
    return delete(key, DeleteOptions.defaults());
  }

  /**
   * Deletes a string key unconditionally. A missing key is not an error. See {@link #delete(Bytes,
   * DeleteOptions)}.
   */
  default DeleteResult delete(String key) {
    return delete(Bytes.utf8(key));
  }

  /** Deletes a string key, with the given options. See {@link #delete(Bytes, DeleteOptions)}. */
  default DeleteResult delete(String key, DeleteOptions options) {
    return delete(Bytes.utf8(key), options);
  }

  /**
   * Deletes a binary key unconditionally. A missing key is not an error. See {@link #delete(Bytes,
   * DeleteOptions)}.
   */
  default DeleteResult delete(byte[] key) {
    return delete(Bytes.of(key));
  }

  /**
   * Deletes all keys in a range.
   *
   * <p>The keys are deleted in order, in chunks of at most 1,000. Each chunk is atomic and has its
   * own timeout, but the call as a whole is not atomic.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @param end the end of the range, exclusive; must not be empty
   * @return the number of deleted keys, and the acknowledgment of the final delete request
   * @throws IllegalArgumentException if either bound is empty, which is most likely a mistake; use
   *     {@link #deleteFrom} or {@link #deleteAll} for an unbounded range
   * @throws OutcomeUnknownException if the call fails after deleting part of the data; the call is
   *     safe to retry
   */
  DeleteRangeResult deleteRange(Bytes start, Bytes end);

  /**
   * Deletes the given key and all keys after it. The keys are deleted in chunks, as by {@link
   * #deleteRange(Bytes, Bytes)}.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @return the number of deleted keys, and the acknowledgment of the final delete request
   * @throws IllegalArgumentException if the start key is empty
   * @throws OutcomeUnknownException if the call fails after deleting part of the data; the call is
   *     safe to retry
   */
  DeleteRangeResult deleteFrom(Bytes start);

  /**
   * Deletes every key in the cluster. The keys are deleted in chunks, as by {@link
   * #deleteRange(Bytes, Bytes)}.
   *
   * @return the number of deleted keys, and the acknowledgment of the final delete request
   * @throws OutcomeUnknownException if the call fails after deleting part of the data; the call is
   *     safe to retry
   */
  DeleteRangeResult deleteAll();

  /**
   * Deletes all keys in a range with string bounds. The keys are deleted in chunks, as by {@link
   * #deleteRange(Bytes, Bytes)}.
   *
   * @throws IllegalArgumentException if either bound is empty
   */
  default DeleteRangeResult deleteRange(String start, String end) {
    return deleteRange(Bytes.utf8(start), Bytes.utf8(end));
  }

  /**
   * Deletes all keys that start with a prefix. The keys are deleted in chunks, as by {@link
   * #deleteRange(Bytes, Bytes)}.
   *
   * @param prefix the key prefix; must not be empty
   * @return the number of deleted keys, and the acknowledgment of the final delete request
   * @throws IllegalArgumentException if the prefix is empty
   * @throws OutcomeUnknownException if the call fails after deleting part of the data; the call is
   *     safe to retry
   */
  default DeleteRangeResult deletePrefix(Bytes prefix) {
    var end = prefix.prefixEnd();
    return end.isEmpty() ? deleteFrom(prefix) : deleteRange(prefix, end);
  }

  /**
   * Deletes all keys that start with a string prefix. The keys are deleted in chunks, as by {@link
   * #deletePrefix(Bytes)}.
   */
  default DeleteRangeResult deletePrefix(String prefix) {
    return deletePrefix(Bytes.utf8(prefix));
  }

  /**
   * Starts a scan of a key range. The whole scan reads one snapshot, and fetches pages as the
   * caller consumes them. The timeout applies to the wait for each page.
   *
   * @return a cursor, which the caller must close or read to the end
   */
  ScanCursor scan(ScanOptions options);

  /**
   * Reads the first page of a scan. Pass {@link ScanPage#next} to {@link #scanPage(ScanOptions,
   * String)} to continue.
   */
  ScanPage scanPage(ScanOptions options);

  /**
   * Reads the next page of a scan, from the same snapshot as the first page.
   *
   * @param options the scan options, with the same key range and order as for the first page
   * @param page the {@link ScanPage#next} token of the previous page
   * @throws PageExpiredException if the snapshot is no longer available; restart the scan
   */
  ScanPage scanPage(ScanOptions options, String page);

  /**
   * Counts the keys in a range from one snapshot, without transferring them. The node visits every
   * key, so a large range is counted in pages, and the timeout applies to each page.
   *
   * @param options the range, and optionally a limit at which to stop counting
   * @throws PageExpiredException if the snapshot is lost between two pages; repeat the call
   */
  CountResult count(ScanOptions options);

  /**
   * Prepares a watch on one key, which need not exist. Does not contact the cluster.
   *
   * @return a builder that starts the watch with this view's settings
   */
  WatchBuilder watch(Bytes key);

  /**
   * Prepares a watch on one string key, which need not exist. Does not contact the cluster.
   *
   * @return a builder that starts the watch with this view's settings
   */
  default WatchBuilder watch(String key) {
    return watch(Bytes.utf8(key));
  }

  /**
   * Prepares a watch on all keys that start with a prefix. Does not contact the cluster.
   *
   * @param prefix the key prefix; an empty prefix matches all keys
   * @return a builder that starts the watch with this view's settings
   */
  WatchBuilder watchPrefix(Bytes prefix);

  /**
   * Prepares a watch on all keys that start with a string prefix. Does not contact the cluster. See
   * {@link #watchPrefix(Bytes)}.
   */
  default WatchBuilder watchPrefix(String prefix) {
    return watchPrefix(Bytes.utf8(prefix));
  }

  /**
   * Executes a transaction atomically.
   *
   * <p>A failed comparison is not an error: the {@code otherwise} branch runs, and {@link
   * TransactionResult#succeeded} is false. Retries are deduplicated, so the transaction is applied
   * at most once.
   *
   * @param transaction the transaction, with at most 16,384 comparisons and operations, and at most
   *     3.5 MiB of keys and values
   * @return the branch that ran and the results of its operations
   * @throws TooLargeException if the transaction exceeds a limit
   */
  TransactionResult transaction(Transaction transaction);

  /**
   * Stores any number of values, in as many transactions as the server's size limits require. The
   * call is not atomic, and the timeout applies to each transaction.
   *
   * @param entries the values by key; a key has 1 to 16,384 bytes, and a value at most 1.5 MiB
   * @return the acknowledgment of the last transaction, or an empty optional if the map is empty
   * @throws OutcomeUnknownException if a transaction fails after others succeeded; the call is safe
   *     to retry
   */
  Optional<WriteInfo> putAll(Map<Bytes, Bytes> entries);

  /**
   * Reads any number of keys, in as many requests as the server's size limits require. Unlike
   * {@link #multiGet}, this method may read from several snapshots. The timeout applies to each
   * request.
   *
   * @return the records in the order of the keys, with an empty optional for each missing key
   */
  List<Optional<KeyValue>> getAll(List<Bytes> keys);
}
