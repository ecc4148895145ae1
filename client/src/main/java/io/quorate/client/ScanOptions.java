package io.quorate.client;

/**
 * Specifies a scan, which returns records in key order. Start from one of the static factory
 * methods. Immutable.
 *
 * @param start the first key, inclusive
 * @param end the end of the range, exclusive; empty for no upper bound
 * @param limit the maximum number of records in the whole scan, or in the page when a single page
 *     is requested; 0 means no limit
 * @param pageBytes the maximum size of a page in bytes, at most 4 MiB; 0 selects the server's
 *     default of 1 MiB
 * @param keysOnly whether to omit the values
 * @param descending whether to return the records from last to first
 * @param revision the revision of the state to read; 0 selects the current state
 */
public record ScanOptions(
    Bytes start,
    Bytes end,
    int limit,
    int pageBytes,
    boolean keysOnly,
    boolean descending,
    long revision) {
  private static final int MAX_PAGE_BYTES = 4 << 20;

  /**
   * Validates the options.
   *
   * @throws IllegalArgumentException if the limit or the revision is negative, or the page size is
   *     out of range
   */
  public ScanOptions {
    if (limit < 0) {
      throw new IllegalArgumentException("limit must not be negative; found " + limit);
    }
    if (revision < 0) {
      throw new IllegalArgumentException("revision must not be negative; found " + revision);
    }
    if (pageBytes < 0 || pageBytes > MAX_PAGE_BYTES) {
      throw new IllegalArgumentException(
          "page size must be between 0 and 4 MiB; found " + pageBytes);
    }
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
    return new ScanOptions(start, end, 0, 0, false, false, 0);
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
   * @param maxRecords the maximum number of records; 0 means no limit
   * @throws IllegalArgumentException if the number is negative
   */
  public ScanOptions withLimit(int maxRecords) {
    return new ScanOptions(start, end, maxRecords, pageBytes, keysOnly, descending, revision);
  }

  /**
   * Returns a copy with the given page size.
   *
   * @param bytes the maximum size of a page, at most 4 MiB; 0 selects the server's default of 1 MiB
   * @throws IllegalArgumentException if the size is out of range
   */
  public ScanOptions withPageBytes(int bytes) {
    return new ScanOptions(start, end, limit, bytes, keysOnly, descending, revision);
  }

  /** {@return a copy that omits the values} */
  public ScanOptions withKeysOnly() {
    return new ScanOptions(start, end, limit, pageBytes, true, descending, revision);
  }

  /** {@return a copy that scans the same range from its last key to its first} */
  public ScanOptions withDescendingOrder() {
    return new ScanOptions(start, end, limit, pageBytes, keysOnly, true, revision);
  }

  /**
   * Returns a copy that reads the keys as they were at a recent revision. The requirements and
   * errors are those of {@link Kv#get(Bytes, long)}. A transaction cannot use these options.
   *
   * @throws IllegalArgumentException if the revision is less than 1
   */
  public ScanOptions atRevision(long pastRevision) {
    if (pastRevision < 1) {
      throw new IllegalArgumentException("revision must be at least 1; found " + pastRevision);
    }
    return new ScanOptions(start, end, limit, pageBytes, keysOnly, descending, pastRevision);
  }
}
