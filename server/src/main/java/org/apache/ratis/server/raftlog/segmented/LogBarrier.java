package org.apache.ratis.server.raftlog.segmented;

import io.quorate.server.ratis.workaround.PrivateField;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.DataQueue;

/**
 * A log writer task that writes nothing and runs a callback once all previously queued tasks have
 * completed. This class is in Ratis' package because the task class is not public in Ratis 3.3.1.
 */
public final class LogBarrier extends SegmentedRaftLog.Task {
  private final Runnable onReached;

  private LogBarrier(Runnable onReached) {
    this.onReached = onReached;
  }

  /**
   * Enqueues a barrier. Does nothing if the queue is full.
   *
   * @param onReached the callback to run on the writer thread; it is skipped if the log has already
   *     failed
   */
  @SuppressWarnings("unchecked")
  public static void offer(RaftLog log, Runnable onReached) {
    Object queue = PrivateField.WRITER_QUEUE.get(PrivateField.LOG_WRITER.get(log));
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
