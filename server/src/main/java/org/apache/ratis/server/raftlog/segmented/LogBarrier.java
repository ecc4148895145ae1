package org.apache.ratis.server.raftlog.segmented;

import org.apache.ratis.util.DataQueue;

/**
 * A task for the log's writer that writes nothing: when it runs, all that was queued before is
 * done. Lives here because Ratis 3.3.0 shows its tasks to nobody.
 */
public final class LogBarrier extends SegmentedRaftLog.Task {
  private final Runnable reached;

  private LogBarrier(Runnable reached) {
    this.reached = reached;
  }

  /**
   * Does nothing when the queue is full.
   *
   * @param queue the writer's
   * @param reached runs on the writer's thread, unless the log has failed before
   */
  @SuppressWarnings("unchecked") // as Ratis declares it
  public static void offer(DataQueue<?> queue, Runnable reached) {
    ((DataQueue<SegmentedRaftLog.Task>) queue).offer(new LogBarrier(reached));
  }

  @Override
  void execute() {
    reached.run();
  }

  @Override
  long getEndIndex() {
    return SegmentedRaftLog.INVALID_LOG_INDEX;
  }
}
