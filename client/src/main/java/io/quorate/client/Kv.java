package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keys and values. An immutable view, for all threads; every method blocks until done and throws
 * {@link QuorateException}. Text is UTF-8.
 */
public interface Kv {
  /** The same view with another consistency of its reads. */
  Kv withConsistency(Consistency consistency);

  /**
   * The same view whose reads see at least {@code token}: together with SESSION the higher of both,
   * else as {@link Consistency#atLeast}.
   */
  Kv withToken(ConsistencyToken token);

  Kv withPreference(ReadPreference preference);

  Kv withConcern(WriteConcern concern);

  /** Bounds each call, its retries included. */
  Kv withTimeout(Duration timeout);

  AsyncKv async();

  PutResult put(Bytes key, Bytes value, PutOptions options);

  default PutResult put(Bytes key, Bytes value) {
    return put(key, value, PutOptions.defaults());
  }

  default PutResult put(String key, String value) {
    return put(Bytes.utf8(key), Bytes.utf8(value));
  }

  default PutResult put(String key, String value, PutOptions options) {
    return put(Bytes.utf8(key), Bytes.utf8(value), options);
  }

  default PutResult put(String key, byte[] value) {
    return put(Bytes.utf8(key), Bytes.of(value));
  }

  default PutResult put(String key, byte[] value, PutOptions options) {
    return put(Bytes.utf8(key), Bytes.of(value), options);
  }

  default PutResult put(byte[] key, byte[] value) {
    return put(Bytes.of(key), Bytes.of(value));
  }

  default PutResult put(byte[] key, byte[] value, PutOptions options) {
    return put(Bytes.of(key), Bytes.of(value), options);
  }

  GetResult get(Bytes key);

  default GetResult get(String key) {
    return get(Bytes.utf8(key));
  }

  default GetResult get(byte[] key) {
    return get(Bytes.of(key));
  }

  /** Several keys of one state. */
  MultiGetResult multiGet(List<Bytes> keys);

  default MultiGetResult multiGet(String... keys) {
    return multiGet(List.of(keys).stream().map(Bytes::utf8).toList());
  }

  DeleteResult delete(Bytes key, DeleteOptions options);

  default DeleteResult delete(Bytes key) {
    return delete(key, DeleteOptions.defaults());
  }

  default DeleteResult delete(String key) {
    return delete(Bytes.utf8(key));
  }

  default DeleteResult delete(String key, DeleteOptions options) {
    return delete(Bytes.utf8(key), options);
  }

  default DeleteResult delete(byte[] key) {
    return delete(Bytes.of(key));
  }

  /**
   * Deletes the keys of [start, end), in order, in atomic chunks of at most 1,000 keys, each with
   * its own timeout. When a chunk fails after others were deleted the outcome is UNKNOWN, and the
   * call may be repeated.
   *
   * @throws IllegalArgumentException when one of them is empty, which is most likely a mistake;
   *     {@link #deleteFrom} and {@link #deleteAll} delete without an end
   */
  DeleteRangeResult deleteRange(Bytes start, Bytes end);

  /** Deletes the keys from {@code start}, which must not be empty, to the last; as above. */
  DeleteRangeResult deleteFrom(Bytes start);

  /** Deletes every key; as above. */
  DeleteRangeResult deleteAll();

  default DeleteRangeResult deleteRange(String start, String end) {
    return deleteRange(Bytes.utf8(start), Bytes.utf8(end));
  }

  /** Deletes the keys that start with {@code prefix}, which must not be empty; as above. */
  default DeleteRangeResult deletePrefix(Bytes prefix) {
    var end = prefix.prefixEnd();
    return end.isEmpty() ? deleteFrom(prefix) : deleteRange(prefix, end);
  }

  default DeleteRangeResult deletePrefix(String prefix) {
    return deletePrefix(Bytes.utf8(prefix));
  }

  /**
   * Scans one pinned state, fetched as it is consumed. The time-out bounds the wait for each page.
   */
  ScanCursor scan(ScanOptions options);

  /** The first page of a scan; {@link ScanPage#next} leads to the others. */
  ScanPage scanPage(ScanOptions options);

  /** Another page of the same scan: {@code options} must have the range that it began with. */
  ScanPage scanPage(ScanOptions options, String page);

  TransactionResult transaction(Transaction transaction);

  /**
   * Stores any number of values, in as many transactions as the limits require. Not atomic; the
   * timeout applies to each transaction.
   *
   * @return the acknowledgment of the last transaction; empty if the map is empty
   * @throws OutcomeUnknownException if a transaction fails after others succeeded; the call may be
   *     repeated
   */
  Optional<WriteInfo> putAll(Map<Bytes, Bytes> entries);

  /**
   * Reads any number of keys, in as many requests as the limits require. Unlike {@link #multiGet},
   * it may see several snapshots. The timeout applies to each request.
   *
   * @return the records in the order of the keys; empty where a key does not exist
   */
  List<Optional<KeyValue>> getAll(List<Bytes> keys);
}
