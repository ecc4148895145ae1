package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes keys and values without blocking. Obtain an instance from {@link Kv#async()};
 * limits and errors are the same as for {@link Kv}.
 *
 * <p>A future completes by the call's deadline at the latest, exceptionally with a {@link
 * QuorateException} if the call failed. Canceling a future abandons the call, but the request may
 * already have been sent. Futures complete on a client thread by default, so dependent actions must
 * not block.
 *
 * <p>Instances are immutable and thread-safe.
 *
 * <pre>{@code
 * AsyncKv kv = client.kv().async();
 * kv.put("user:1", "Ada")
 *     .thenCompose(put -> kv.get("user:1"))
 *     .thenAccept(read -> System.out.println(read.valueString()));
 * }</pre>
 */
public interface AsyncKv {
  /**
   * Returns a view whose reads use the given consistency level.
   *
   * @param consistency the consistency level of reads
   * @return the new view
   */
  AsyncKv withConsistency(Consistency consistency);

  /**
   * Returns a view whose reads see at least the state that the token identifies.
   *
   * <p>If this view uses {@link Consistency#SESSION}, reads wait for the later of this token and
   * the session's own token. Any other consistency level is replaced by {@link
   * Consistency#atLeast}.
   *
   * @param token a token from an earlier write or read
   * @return the new view
   */
  AsyncKv withToken(ConsistencyToken token);

  /**
   * Returns a view whose reads use the given read preference.
   *
   * @param preference the policy that selects the node for each read
   * @return the new view
   */
  AsyncKv withReadPreference(ReadPreference preference);

  /**
   * Returns a view whose writes use the given write concern.
   *
   * @param concern the condition that a write must meet before it is acknowledged
   * @return the new view
   */
  AsyncKv withWriteConcern(WriteConcern concern);

  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries; must be positive
   * @return the new view
   * @throws IllegalArgumentException if the timeout is zero or negative
   */
  AsyncKv withTimeout(Duration timeout);

  /**
   * Stores a value under a key, replacing any existing value. This is the asynchronous form of
   * {@link Kv#put(Bytes, Bytes, PutOptions)}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param value the value, at most 1 MiB
   * @param options the precondition, the lease, and whether to return the previous value
   * @return a future that completes with the key's new version, and a token for read-your-writes
   */
  CompletableFuture<PutResult> put(Bytes key, Bytes value, PutOptions options);

  /**
   * Stores a value under a key unconditionally and without a lease. This is the asynchronous form
   * of {@link Kv#put(Bytes, Bytes)}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param value the value, at most 1 MiB
   * @return a future that completes with the key's new version, and a token for read-your-writes
   */
  default CompletableFuture<PutResult> put(Bytes key, Bytes value) {
    return put(key, value, PutOptions.defaults());
  }

  /**
   * Stores a string under a key unconditionally and without a lease. This is the asynchronous form
   * of {@link Kv#put(String, String)}.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @param value the value, at most 1 MiB in UTF-8
   * @return a future that completes with the key's new version, and a token for read-your-writes
   */
  default CompletableFuture<PutResult> put(String key, String value) {
    return put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /**
   * Stores a string under a key, with the given options. This is the asynchronous form of {@link
   * Kv#put(String, String, PutOptions)}.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @param value the value, at most 1 MiB in UTF-8
   * @param options the precondition, the lease, and whether to return the previous value
   * @return a future that completes with the key's new version, and a token for read-your-writes
   */
  default CompletableFuture<PutResult> put(String key, String value, PutOptions options) {
    return put(Bytes.utf8(key), Bytes.utf8(value), options);
  }

  /**
   * Stores a byte array under a binary key unconditionally and without a lease. This is the
   * asynchronous form of {@link Kv#put(byte[], byte[])}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param value the value, at most 1 MiB
   * @return a future that completes with the key's new version, and a token for read-your-writes
   */
  default CompletableFuture<PutResult> put(byte[] key, byte[] value) {
    return put(Bytes.of(key), Bytes.of(value));
  }

  /**
   * Reads a key at this view's consistency level. This is the asynchronous form of {@link
   * Kv#get(Bytes)}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @return a future that completes with the key's record if the key exists, and the response
   *     header
   */
  CompletableFuture<GetResult> get(Bytes key);

  /**
   * Reads a string key. This is the asynchronous form of {@link Kv#get(String)}.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @return a future that completes with the key's record if the key exists, and the response
   *     header
   */
  default CompletableFuture<GetResult> get(String key) {
    return get(Bytes.utf8(key));
  }

  /**
   * Reads a binary key. This is the asynchronous form of {@link Kv#get(byte[])}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @return a future that completes with the key's record if the key exists, and the response
   *     header
   */
  default CompletableFuture<GetResult> get(byte[] key) {
    return get(Bytes.of(key));
  }

  /**
   * Reads several keys from one snapshot. This is the asynchronous form of {@link
   * Kv#multiGet(List)}.
   *
   * @param keys at most 1,000 keys
   * @return a future that completes with the records in the order of the keys, and the response
   *     header
   */
  CompletableFuture<MultiGetResult> multiGet(List<Bytes> keys);

  /**
   * Deletes a key. This is the asynchronous form of {@link Kv#delete(Bytes, DeleteOptions)}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @param options the precondition, and whether to return the deleted value
   * @return a future that completes with a result that says whether the key existed, with a token
   *     for read-your-writes
   */
  CompletableFuture<DeleteResult> delete(Bytes key, DeleteOptions options);

  /**
   * Deletes a key unconditionally. This is the asynchronous form of {@link Kv#delete(Bytes)}.
   *
   * @param key the key, 1 to 4,096 bytes
   * @return a future that completes with a result that says whether the key existed, with a token
   *     for read-your-writes
   */
  default CompletableFuture<DeleteResult> delete(Bytes key) {
    return delete(key, DeleteOptions.defaults());
  }

  /**
   * Deletes a string key unconditionally. This is the asynchronous form of {@link
   * Kv#delete(String)}.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @return a future that completes with a result that says whether the key existed, with a token
   *     for read-your-writes
   */
  default CompletableFuture<DeleteResult> delete(String key) {
    return delete(Bytes.utf8(key));
  }

  /**
   * Deletes a string key, with the given options. This is the asynchronous form of {@link
   * Kv#delete(String, DeleteOptions)}.
   *
   * @param key the key, 1 to 4,096 bytes in UTF-8
   * @param options the precondition, and whether to return the deleted value
   * @return a future that completes with a result that says whether the key existed, with a token
   *     for read-your-writes
   */
  default CompletableFuture<DeleteResult> delete(String key, DeleteOptions options) {
    return delete(Bytes.utf8(key), options);
  }

  /**
   * Deletes all keys in a range. This is the asynchronous form of {@link Kv#deleteRange(Bytes,
   * Bytes)}.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @param end the end of the range, exclusive; must not be empty
   * @return a future that completes with the number of deleted keys, and the acknowledgment of the
   *     last batch of deletes
   */
  CompletableFuture<DeleteRangeResult> deleteRange(Bytes start, Bytes end);

  /**
   * Deletes the given key and all keys after it. This is the asynchronous form of {@link
   * Kv#deleteFrom(Bytes)}.
   *
   * @param start the first key of the range, inclusive; must not be empty
   * @return a future that completes with the number of deleted keys, and the acknowledgment of the
   *     last batch of deletes
   */
  CompletableFuture<DeleteRangeResult> deleteFrom(Bytes start);

  /**
   * Deletes every key in the cluster. This is the asynchronous form of {@link Kv#deleteAll()}.
   *
   * @return a future that completes with the number of deleted keys, and the acknowledgment of the
   *     last batch of deletes
   */
  CompletableFuture<DeleteRangeResult> deleteAll();

  /**
   * Deletes all keys that start with a string prefix. This is the asynchronous form of {@link
   * Kv#deletePrefix(String)}.
   *
   * @param prefix the key prefix; must not be empty
   * @return a future that completes with the number of deleted keys, and the acknowledgment of the
   *     last batch of deletes
   */
  default CompletableFuture<DeleteRangeResult> deletePrefix(String prefix) {
    var start = Bytes.utf8(prefix);
    var end = start.prefixEnd();
    return end.isEmpty() ? deleteFrom(start) : deleteRange(start, end);
  }

  /**
   * Reads the first page of a scan. This is the asynchronous form of {@link
   * Kv#scanPage(ScanOptions)}.
   *
   * @param options the key range, the limit and the page size
   * @return a future that completes with the first page
   */
  CompletableFuture<ScanPage> scanPage(ScanOptions options);

  /**
   * Reads the next page of a scan, from the same snapshot as the first page. This is the
   * asynchronous form of {@link Kv#scanPage(ScanOptions, String)}.
   *
   * @param options the scan options, with the same key range as for the first page
   * @param page the {@link ScanPage#next} token of the previous page
   * @return a future that completes with the next page
   */
  CompletableFuture<ScanPage> scanPage(ScanOptions options, String page);

  /**
   * Executes a transaction atomically. This is the asynchronous form of {@link
   * Kv#transaction(Transaction)}.
   *
   * @param transaction the transaction, with at most 512 comparisons and operations, and at most 2
   *     MiB of keys and values
   * @return a future that completes with the branch that ran and the results of its operations
   */
  CompletableFuture<TransactionResult> transaction(Transaction transaction);

  /**
   * Stores any number of values, in as many transactions as the server's size limits require. This
   * is the asynchronous form of {@link Kv#putAll(Map)}.
   *
   * @param entries the values by key; a key has 1 to 4,096 bytes, and a value at most 1 MiB
   * @return a future that completes with the acknowledgment of the last transaction, or an empty
   *     optional if the map is empty
   */
  CompletableFuture<Optional<WriteInfo>> putAll(Map<Bytes, Bytes> entries);

  /**
   * Reads any number of keys, in as many requests as the server's size limits require. This is the
   * asynchronous form of {@link Kv#getAll(List)}.
   *
   * @param keys the keys to read
   * @return a future that completes with the records in the order of the keys, with an empty
   *     optional for each missing key
   */
  CompletableFuture<List<Optional<KeyValue>>> getAll(List<Bytes> keys);
}
