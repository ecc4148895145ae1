package io.quorate.bench.search;

import io.quorate.bench.measurement.CpuTimes;
import java.util.List;

/**
 * A vector store under test, whose vectors are numbered from 0. Searches and inserts are
 * thread-safe.
 */
interface VectorStore extends AutoCloseable {
  String name();

  /** Returns the version of the running store. */
  String version() throws Exception;

  /**
   * Returns a search of the loaded vectors whose candidate list (HNSW's {@code ef}) has the given
   * size. The search from an earlier call must no longer be in use.
   */
  VectorDataSet.Finder withCandidates(int count) throws Exception;

  /**
   * Inserts a vector and blocks until the insert is acknowledged. The vector goes into an indexed
   * collection that is separate from the bulk-loaded vectors.
   */
  void insert(int number, float[] vector) throws Exception;

  /** Returns all server processes of the store. */
  List<ProcessHandle> processes();

  /** Returns the CPU time of the servers and their child processes so far, in nanoseconds. */
  default long cpuNanos() {
    return CpuTimes.of(processes());
  }

  @Override
  void close();
}
