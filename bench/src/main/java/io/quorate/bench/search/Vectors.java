package io.quorate.bench.search;

import java.util.List;

/** A store with vectors, which have numbers from 0 on. Searches and inserts by several threads. */
interface Vectors extends AutoCloseable {
  String name();

  /** All at once; an index of them may be made afterwards. */
  void load(List<float[]> vectors) throws Exception;

  /** Numbers of the nearest, {@link Corpus#K} of them. */
  List<Integer> nearest(float[] vector) throws Exception;

  /** Into a second collection, which has an index, too; returns when it is acknowledged. */
  void insert(int number, float[] vector) throws Exception;

  /** Of all servers. */
  List<ProcessHandle> processes();

  /** That all servers have used so far. */
  default long cpuNanos() {
    return processes().stream()
        .mapToLong(each -> each.info().totalCpuDuration().orElseThrow().toNanos())
        .sum();
  }

  @Override
  void close();
}
