package io.quorate.history;

/**
 * The options of a {@link Recorder}. Immutable.
 *
 * @param sampleRatio the fraction of keys to record, 0 to 1. A key is recorded either completely or
 *     not at all, and every recorder selects the same keys.
 * @param hashValues whether to record values as 128 bits of their SHA-256 hash, which allows
 *     checking without revealing them
 * @param capacity the maximum number of lines queued for writing; when the queue is full, the
 *     recorder drops keys
 */
public record RecorderOptions(double sampleRatio, boolean hashValues, int capacity) {
  /** Records all keys with unhashed values, and queues at most 65,536 lines. */
  public static final RecorderOptions DEFAULTS = new RecorderOptions(1, false, 1 << 16);

  public RecorderOptions {
    if (!(sampleRatio >= 0 && sampleRatio <= 1)) {
      throw new IllegalArgumentException(
          "sample ratio must be between 0 and 1; found " + sampleRatio);
    }
    if (capacity < 1) {
      throw new IllegalArgumentException("capacity must be at least 1; found " + capacity);
    }
  }

  public RecorderOptions withSampleRatio(double ratio) {
    return new RecorderOptions(ratio, hashValues, capacity);
  }

  public RecorderOptions withHashedValues() {
    return new RecorderOptions(sampleRatio, true, capacity);
  }

  public RecorderOptions withCapacity(int lines) {
    return new RecorderOptions(sampleRatio, hashValues, lines);
  }
}
