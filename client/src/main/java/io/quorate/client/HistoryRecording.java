package io.quorate.client;

import java.nio.file.Path;

/**
 * Specifies how a client records its operations for {@code quorate drill check}. Pass it to {@link
 * QuorateClientBuilder#recordHistory(HistoryRecording)}. Immutable.
 *
 * @param file the history file, which must not exist; it is created when the client is built
 * @param sampleRatio the fraction of keys to record, 0 to 1. A key is recorded either completely or
 *     not at all, and every client selects the same keys.
 * @param hashValues whether to record a SHA-256 hash, truncated to 128 bits, in place of each
 *     value; the hash is enough for checking
 * @param capacity the maximum number of lines queued for writing, at least 1; if the queue is full,
 *     the client drops operations instead of waiting, and notes this in the file
 */
public record HistoryRecording(Path file, double sampleRatio, boolean hashValues, int capacity) {
  /**
   * Validates the options.
   *
   * @throws IllegalArgumentException if the sample ratio or the capacity is out of range
   */
  public HistoryRecording {
    if (!(sampleRatio >= 0 && sampleRatio <= 1)) {
      throw new IllegalArgumentException(
          "sample ratio must be between 0 and 1; found " + sampleRatio);
    }
    if (capacity < 1) {
      throw new IllegalArgumentException("capacity must be at least 1; found " + capacity);
    }
  }

  /**
   * Returns options that record all keys with unhashed values, and queue at most 65,536 lines.
   *
   * @param file the history file, which must not exist
   */
  public static HistoryRecording to(Path file) {
    return new HistoryRecording(file, 1, false, 1 << 16);
  }

  /**
   * Returns a copy that records only a fraction of the keys.
   *
   * @param ratio the fraction of keys to record, 0 to 1
   * @throws IllegalArgumentException if the ratio is out of range
   */
  public HistoryRecording withSampleRatio(double ratio) {
    return new HistoryRecording(file, ratio, hashValues, capacity);
  }

  /** {@return a copy that records hashes instead of values} */
  public HistoryRecording withHashedValues() {
    return new HistoryRecording(file, sampleRatio, true, capacity);
  }

  /**
   * Returns a copy with the given queue capacity.
   *
   * @param lines the maximum number of lines queued for writing, at least 1
   * @throws IllegalArgumentException if the capacity is less than 1
   */
  public HistoryRecording withCapacity(int lines) {
    return new HistoryRecording(file, sampleRatio, hashValues, lines);
  }
}
