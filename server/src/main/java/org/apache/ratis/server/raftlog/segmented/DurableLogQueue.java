package org.apache.ratis.server.raftlog.segmented;

import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.server.ratis.log.TruncationMarker;
import io.quorate.server.ratis.workaround.PrivateField;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog.Task;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.SegmentFileInfo;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.TruncationSegments;
import org.apache.ratis.util.DataBlockingQueue;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * The task queue of the log writer, which makes every change to the log directory durable before
 * the next task runs. Ratis 3.3.1 creates, renames, truncates and deletes segments without an
 * fsync. This class is in Ratis' package because the tasks are not public. Only the writer thread
 * polls the queue.
 */
public final class DurableLogQueue extends DataBlockingQueue<Task> {
  /** The task that stops the writer, which recognizes it by its identity. */
  private static final Object WAKE_UP = PrivateField.WRITER_WAKE_UP.getStatic();

  /**
   * Ratis' original queue. Tasks are still stored in it, because a Ratis metric and the writer
   * thread's first poll hold references to it.
   */
  private final DataBlockingQueue<Task> queue;

  private final Path directory;

  /**
   * Whether a change to the files in the log directory has failed. If so, the log writer fails all
   * later tasks.
   */
  private boolean failed;

  private DurableLogQueue(DataBlockingQueue<Task> queue, Path directory) {
    super(
        directory,
        SizeInBytes.valueOf(queue.getByteLimit()),
        queue.getElementLimit(),
        Task::getSerializedSize);
    this.queue = queue;
    this.directory = directory;
  }

  /** Wraps the queue of a log that has just been opened and that no other thread uses yet. */
  public static void install(RaftLog log, Path directory) {
    PrivateField.WRITER_QUEUE.<DataBlockingQueue<Task>>replace(
        PrivateField.LOG_WRITER.get(log), queue -> new DurableLogQueue(queue, directory));
    // The log writer thread may already be waiting on the original queue, so its next task would
    // bypass this wrapper and miss the added fsyncs. Enqueue a no-op task, so that no real write
    // is affected.
    LogBarrier.offer(log, () -> {});
  }

  @Override
  public Task poll(TimeDuration timeout) throws InterruptedException {
    Task task = queue.poll(timeout);
    return task == null || task.equals(WAKE_UP) || (!failed && isAppend(task))
        ? task
        : new DurableTask(task);
  }

  @Override
  public boolean offer(Task task) {
    return queue.offer(task);
  }

  @Override
  public boolean offer(Task task, TimeDuration timeout) throws InterruptedException {
    return queue.offer(task, timeout);
  }

  @Override
  public Task peek() {
    return queue.peek();
  }

  @Override
  public void clear() {
    queue.clear();
  }

  @Override
  public int getNumElements() {
    return queue.getNumElements();
  }

  private static boolean isAppend(Task task) {
    return task instanceof LogBarrier || kind(task).equals("WriteLog");
  }

  /**
   * Returns the simple name of the task's class. The classes are private, so {@code instanceof}
   * cannot be used. {@code PrivateFieldTest} checks the names.
   */
  private static String kind(Task task) {
    return task.getClass().getSimpleName();
  }

  private final class DurableTask extends Task {
    private final Task task;

    DurableTask(Task task) {
      this.task = task;
    }

    @Override
    void execute() throws IOException {
      try {
        switch (kind(task)) {
          case "FinalizeLogSegment" -> closeSegment();
          case "TruncateLog" -> truncate();
          default -> {
            task.execute();
            DurableFiles.sync(directory);
          }
        }
      } catch (IOException e) {
        failed |= !isPurge();
        throw e;
      }
    }

    private void closeSegment() throws IOException {
      task.execute();
      long start = (Long) PrivateField.FINALIZED_START_INDEX.get(task);
      Path closed = LogSegmentFile.closedPath(directory, start, task.getEndIndex());
      // The closed segment may not exist, because Ratis deletes an empty segment instead of closing
      // it.
      if (Files.exists(closed)) {
        DurableFiles.sync(closed);
      }
      DurableFiles.sync(directory);
    }

    private void truncate() throws IOException {
      var segments = (TruncationSegments) PrivateField.TRUNCATED_SEGMENTS.get(task);
      SegmentFileInfo shortened = segments.getToTruncate();
      long lastKept =
          shortened != null
              ? shortened.getNewEndIndex()
              : Arrays.stream(segments.getToDelete())
                      .mapToLong(SegmentFileInfo::getStartIndex)
                      .min()
                      .orElseThrow()
                  - 1;
      TruncationMarker.begin(directory, lastKept);
      task.execute();
      if (shortened != null) {
        DurableFiles.sync(
            LogSegmentFile.closedPath(directory, shortened.getStartIndex(), lastKept));
      }
      TruncationMarker.end(directory);
    }

    private boolean isPurge() {
      return kind(task).equals("PurgeLog");
    }

    /**
     * Returns the maximum index, so that Ratis never ignores a failure of this log writer task.
     * Ratis ignores the failure of any task whose index is below the last index written. That is
     * harmless only for a purge, so a purge task keeps its real index.
     */
    @Override
    long getEndIndex() {
      return isPurge() ? task.getEndIndex() : Long.MAX_VALUE;
    }

    @Override
    void stopTimerOnDequeue() {
      task.stopTimerOnDequeue();
    }

    @Override
    void done() {
      task.done();
    }

    @Override
    void failed(IOException e) {
      task.failed(e);
    }

    @Override
    public String toString() {
      return task.toString();
    }
  }
}
