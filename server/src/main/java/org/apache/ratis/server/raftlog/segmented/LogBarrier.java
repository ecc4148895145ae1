package org.apache.ratis.server.raftlog.segmented;

import org.apache.ratis.util.DataQueue;

/**
 * A log writer task that writes nothing and runs a callback once all previously queued tasks have
 * completed. This class is in Ratis' package because the task class is not public in Ratis 3.3.0.
 */
public final class LogBarrier extends SegmentedRaftLog.Task {
  private final Runnable onReached;

  private LogBarrier(Runnable onReached) {
    this.onReached = onReached;
  }

  /**
   * Enqueues a barrier. Does nothing if the queue is full.
   *
   * @param queue the log writer's task queue
   * @param onReached the callback to run on the writer thread; it is skipped if the log has already
   *     failed
   */
  @SuppressWarnings("unchecked")
  public static void offer(DataQueue<?> queue, Runnable onReached) {
    ((DataQueue<SegmentedRaftLog.Task>) queue).offer(new LogBarrier(onReached));
  }

  @Override
  void execute() {
    onReached.run();
  }

  @Override
  long getEndIndex() {
    return SegmentedRaftLog.INVALID_LOG_INDEX;
  }
}
