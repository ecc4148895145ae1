package io.quorate.client;

import io.quorate.client.internal.HistorySettings;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import java.nio.file.Path;

/**
 * Specifies how a client records its operations for {@code quorate drill check}. Pass it to {@link
 * QuorateClientBuilder#recordHistory(HistoryRecording)}. Immutable.
 */
public final class HistoryRecording extends WrappedValue {
  private HistoryRecording(Path file, double sampleRatio, boolean hashValues, int capacity) {
    super(new HistorySettings(file, sampleRatio, hashValues, capacity));
  }

  private HistorySettings settings() {
    return (HistorySettings) content;
  }

  /**
   * Returns options that record all keys with unhashed values, and queue at most 65,536 lines.
   *
   * @param file the history file, which must not exist; it is created when the client is built
   */
  public static HistoryRecording to(Path file) {
    return new HistoryRecording(file, 1, false, 1 << 16);
  }

  /**
   * Returns a copy that records only a fraction of the keys. A key is recorded either completely or
   * not at all, and every client selects the same keys.
   *
   * @param ratio the fraction of keys to record, 0 to 1
   * @throws IllegalArgumentException if the ratio is out of range
   */
  public HistoryRecording withSampleRatio(double ratio) {
    if (!(ratio >= 0 && ratio <= 1)) {
      throw new IllegalArgumentException("sample ratio must be between 0 and 1; found " + ratio);
    }
    var old = settings();
    return new HistoryRecording(old.file(), ratio, old.hashValues(), old.capacity());
  }

  /**
   * {@return a copy that records a SHA-256 hash, truncated to 128 bits, in place of each value} The
   * hash is enough for checking.
   */
  public HistoryRecording withHashedValues() {
    var old = settings();
    return new HistoryRecording(old.file(), old.sampleRatio(), true, old.capacity());
  }

  /**
   * Returns a copy with the given queue capacity. If the queue is full, the client drops operations
   * instead of waiting, and notes this in the file.
   *
   * @param capacity the maximum number of lines queued for writing, at least 1
   * @throws IllegalArgumentException if the capacity is less than 1
   */
  public HistoryRecording withCapacity(int capacity) {
    var old = settings();
    Ranges.atLeast("capacity", capacity, 1);
    return new HistoryRecording(old.file(), old.sampleRatio(), old.hashValues(), capacity);
  }
}
