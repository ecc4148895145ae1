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
  /** Returns a view like {@link Kv#withConsistency}. */
  AsyncKv withConsistency(Consistency consistency);

  /** Returns a view like {@link Kv#withToken}. */
  AsyncKv withToken(ConsistencyToken token);

  /** Returns a view like {@link Kv#withReadPreference}. */
  AsyncKv withReadPreference(ReadPreference preference);

  /** Returns a view like {@link Kv#withWriteConcern}. */
  AsyncKv withWriteConcern(WriteConcern concern);

  /** Returns a view like {@link Kv#withTimeout}. */
  AsyncKv withTimeout(Duration timeout);

  /** Runs {@link Kv#put(Bytes, Bytes, PutOptions)} asynchronously. */
  CompletableFuture<PutResult> put(Bytes key, Bytes value, PutOptions options);

  /** Runs {@link Kv#put(Bytes, Bytes)} asynchronously. */
  default CompletableFuture<PutResult> put(Bytes key, Bytes value) {
    return put(key, value, PutOptions.defaults());
  }

  /** Runs {@link Kv#put(String, String)} asynchronously. */
  default CompletableFuture<PutResult> put(String key, String value) {
    return put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /** Runs {@link Kv#put(String, String, PutOptions)} asynchronously. */
  default CompletableFuture<PutResult> put(String key, String value, PutOptions options) {
    return put(Bytes.utf8(key), Bytes.utf8(value), options);
  }

  /** Runs {@link Kv#put(byte[], byte[])} asynchronously. */
  default CompletableFuture<PutResult> put(byte[] key, byte[] value) {
    return put(Bytes.of(key), Bytes.of(value));
  }

  /** Runs {@link Kv#get(Bytes)} asynchronously. */
  CompletableFuture<GetResult> get(Bytes key);

  /** Runs {@link Kv#get(String)} asynchronously. */
  default CompletableFuture<GetResult> get(String key) {
    return get(Bytes.utf8(key));
  }

  /** Runs {@link Kv#get(byte[])} asynchronously. */
  default CompletableFuture<GetResult> get(byte[] key) {
    return get(Bytes.of(key));
  }

  /** Runs {@link Kv#get(Bytes, long)} asynchronously. */
  CompletableFuture<GetResult> get(Bytes key, long revision);

  /** Runs {@link Kv#multiGet(List)} asynchronously. */
  CompletableFuture<MultiGetResult> multiGet(List<Bytes> keys);

  /** Runs {@link Kv#delete(Bytes, DeleteOptions)} asynchronously. */
  CompletableFuture<DeleteResult> delete(Bytes key, DeleteOptions options);

  /** Runs {@link Kv#delete(Bytes)} asynchronously. */
  default CompletableFuture<DeleteResult> delete(Bytes key) {
    return delete(key, DeleteOptions.defaults());
  }

  /** Runs {@link Kv#delete(String)} asynchronously. */
  default CompletableFuture<DeleteResult> delete(String key) {
    return delete(Bytes.utf8(key));
  }

  /** Runs {@link Kv#delete(String, DeleteOptions)} asynchronously. */
  default CompletableFuture<DeleteResult> delete(String key, DeleteOptions options) {
    return delete(Bytes.utf8(key), options);
  }

  /** Runs {@link Kv#deleteRange(Bytes, Bytes)} asynchronously. */
  CompletableFuture<DeleteRangeResult> deleteRange(Bytes start, Bytes end);

  /** Runs {@link Kv#deleteFrom(Bytes)} asynchronously. */
  CompletableFuture<DeleteRangeResult> deleteFrom(Bytes start);

  /** Runs {@link Kv#deleteAll()} asynchronously. */
  CompletableFuture<DeleteRangeResult> deleteAll();

  /** Runs {@link Kv#deletePrefix(String)} asynchronously. */
  default CompletableFuture<DeleteRangeResult> deletePrefix(String prefix) {
    var start = Bytes.utf8(prefix);
    var end = start.prefixEnd();
    return end.isEmpty() ? deleteFrom(start) : deleteRange(start, end);
  }

  /** Runs {@link Kv#scanPage(ScanOptions)} asynchronously. */
  CompletableFuture<ScanPage> scanPage(ScanOptions options);

  /** Runs {@link Kv#scanPage(ScanOptions, String)} asynchronously. */
  CompletableFuture<ScanPage> scanPage(ScanOptions options, String page);

  /** Runs {@link Kv#count} asynchronously. */
  CompletableFuture<CountResult> count(ScanOptions options);

  /** Runs {@link Kv#transaction(Transaction)} asynchronously. */
  CompletableFuture<TransactionResult> transaction(Transaction transaction);

  /** Runs {@link Kv#putAll(Map)} asynchronously. */
  CompletableFuture<Optional<WriteInfo>> putAll(Map<Bytes, Bytes> entries);

  /** Runs {@link Kv#getAll(List)} asynchronously. */
  CompletableFuture<List<Optional<KeyValue>>> getAll(List<Bytes> keys);
}
