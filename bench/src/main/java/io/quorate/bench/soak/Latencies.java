package io.quorate.bench.soak;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Records the latency of each kind of operation, in microseconds. Thread-safe. */
final class Latencies {
  private final Map<String, Recorder> recorders = new ConcurrentHashMap<>();

  /** Performs and times a call. */
  <T> T time(String operation, Supplier<T> call) {
    var began = System.nanoTime();
    var result = call.get();
    record(operation, began);
    return result;
  }

  /** Records an operation that began at the given {@link System#nanoTime} and has just ended. */
  void record(String operation, long began) {
    recorders
        .computeIfAbsent(operation, _ -> new Recorder(3))
        .recordValue((System.nanoTime() - began) / 1_000);
  }

  /** Returns the latencies that were recorded since the previous call, by operation. */
  Map<String, Histogram> takeInterval() {
    var interval = new TreeMap<String, Histogram>();
    recorders.forEach((name, recorder) -> interval.put(name, recorder.getIntervalHistogram()));
    return interval;
  }
}
