package io.quorate.client;

import static io.quorate.client.internal.Ranges.atLeast;
import static io.quorate.client.internal.Ranges.between;

import io.quorate.client.internal.ProtoEncoder;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.ScanRequest;

/**
 * Specifies a scan, which returns records in key order. Start from one of the static factory
 * methods. Immutable.
 */
public final class ScanOptions extends WrappedValue {
  private static final int MAX_PAGE_BYTES = 4 << 20;

  private ScanOptions(ScanRequest.Builder message) {
    super(message.build());
  }

  ScanRequest message() {
    return (ScanRequest) content;
  }

  /** {@return options that scan all keys} */
  public static ScanOptions all() {
    return range(Bytes.EMPTY, Bytes.EMPTY);
  }

  /**
   * Returns options that scan the keys that start with a string prefix.
   *
   * @param prefix the key prefix; an empty prefix matches all keys
   */
  public static ScanOptions prefix(String prefix) {
    return prefix(Bytes.utf8(prefix));
  }

  /**
   * Returns options that scan the keys that start with a prefix.
   *
   * @param prefix the key prefix; an empty prefix matches all keys
   */
  public static ScanOptions prefix(Bytes prefix) {
    return range(prefix, prefix.prefixEnd());
  }

  /**
   * Returns options that scan a key range.
   *
   * @param start the first key, inclusive
   * @param end the end of the range, exclusive; empty for no upper bound
   */
  public static ScanOptions range(Bytes start, Bytes end) {
    return new ScanOptions(
        ScanRequest.newBuilder()
            .setStart(ProtoEncoder.bytes(start))
            .setEnd(ProtoEncoder.bytes(end))
            .setSnapshot(true));
  }

  /**
   * Returns options that scan a key range with string bounds.
   *
   * @param start the first key, inclusive
   * @param end the end of the range, exclusive; empty for no upper bound
   */
  public static ScanOptions range(String start, String end) {
    return range(Bytes.utf8(start), Bytes.utf8(end));
  }

  /**
   * Returns a copy that limits the number of records.
   *
   * @param limit the maximum number of records in the whole scan, or in the page when a single page
   *     is requested; 0 means no limit
   * @throws IllegalArgumentException if the number is negative
   */
  public ScanOptions withLimit(int limit) {
    return new ScanOptions(message().toBuilder().setLimit(atLeast("limit", limit, 0)));
  }

  /**
   * Returns a copy with the given page size.
   *
   * @param pageBytes the maximum size of a page, at most 4 MiB; 0 selects the server's default of 1
   *     MiB
   * @throws IllegalArgumentException if the size is out of range
   */
  public ScanOptions withPageBytes(int pageBytes) {
    return new ScanOptions(
        message().toBuilder().setPageBytes(between("pageBytes", pageBytes, 0, MAX_PAGE_BYTES)));
  }

  /** {@return a copy that omits the values} */
  public ScanOptions withKeysOnly() {
    return new ScanOptions(message().toBuilder().setKeysOnly(true));
  }

  /** {@return a copy that scans the same range from its last key to its first} */
  public ScanOptions withDescendingOrder() {
    return new ScanOptions(message().toBuilder().setDescending(true));
  }

  /**
   * Returns a copy that reads the keys as they were at a recent revision. The requirements and
   * errors are those of {@link Kv#get(Bytes, long)}. A transaction cannot use these options.
   *
   * @throws IllegalArgumentException if the revision is less than 1
   */
  public ScanOptions atRevision(long revision) {
    return new ScanOptions(message().toBuilder().setAtRevision(atLeast("revision", revision, 1)));
  }

  /** Returns the maximum number of records; 0 means no limit. */
  public int limit() {
    return message().getLimit();
  }

  /** Returns whether the values are omitted. */
  public boolean keysOnly() {
    return message().getKeysOnly();
  }

  /** Returns whether the records are returned from last to first. */
  public boolean descending() {
    return message().getDescending();
  }
}
