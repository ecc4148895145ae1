package io.quorate.server.ratis.workaround;

import io.quorate.server.concurrent.NodeThreads;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Interrupts the idle log writer thread when its group closes. Ratis 3.3.0 waits up to a second for
 * the thread's queue poll to time out. Tested by {@code PromotionProtocolIT}. This class can be
 * removed when Ratis wakes the thread itself.
 */
public final class FastLogWriterShutdown {
  private static final long POLL_INTERVAL_MS = 2;
  private static final long TIMEOUT_MS = 2000;

  private FastLogWriterShutdown() {}

  /**
   * Starts a background thread that interrupts Ratis' log writer thread as soon as Ratis asks the
   * writer to stop. Call before the group is closed. Does not block.
   */
  public static void interruptOnClose(RaftServer.Division division) {
    NodeThreads.platform().name("quorate-log-shutdown").start(() -> interruptWhenIdle(division));
  }

  private static boolean isRunning(RaftLog log) {
    return (Boolean) PrivateField.WRITER_RUNNING.get(PrivateField.LOG_WRITER.get(log));
  }

  private static void interruptWhenIdle(RaftServer.Division division) {
    String name = division.getMemberId() + "-SegmentedRaftLogWorker";
    Optional<Thread> writer =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().startsWith(name))
            .findAny();
    try {
      for (long waited = 0; writer.isPresent() && waited < TIMEOUT_MS; waited += POLL_INTERVAL_MS) {
        // Never interrupt the thread during a write, because the log would wait for that write
        // indefinitely.
        if (!isRunning(division.getRaftLog())
            && writer.get().getState() == Thread.State.TIMED_WAITING) {
          writer.get().interrupt();
          return;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
