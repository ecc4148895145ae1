package io.quorate.chaos.workload;

/**
 * One client of a test {@link Workload}. A worker runs on its own thread and performs one operation
 * at a time.
 */
@FunctionalInterface
public interface Worker {
  /**
   * Performs one operation and records it in the history.
   *
   * @throws io.quorate.client.QuorateException if the operation failed or its outcome is unknown;
   *     the outcome is recorded first
   * @throws io.grpc.StatusRuntimeException in the same cases, for a raw gRPC call
   * @throws NoEffectException if the operation completed without effect and does not count as
   *     progress
   */
  void step();
}
