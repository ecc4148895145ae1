package io.quorate.server.raft.ratis.workaround;

import io.quorate.server.concurrent.NodeThreads;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Ends the thread that writes a group's log when the group closes: Ratis 3.3.0 waits until the
 * thread looks around by itself, up to a second. No issue is known. Held by {@code PromotionTest}.
 * Can go when Ratis wakes that thread.
 */
public final class LogWriterShutdown {
  private static final long LOOK_MS = 2;
  private static final long PATIENCE_MS = 2000;

  private LogWriterShutdown() {}

  /** Before the group is closed; does not block. */
  public static void expect(RaftServer.Division division) {
    NodeThreads.platform().name("quorate-end-log").start(() -> end(division));
  }

  private static boolean isRunning(RaftLog log) {
    return (Boolean) PrivateField.of(PrivateField.of(log, "fileLogWorker"), "running");
  }

  private static void end(RaftServer.Division division) {
    String name = division.getMemberId() + "-SegmentedRaftLogWorker";
    Optional<Thread> writer =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().startsWith(name))
            .findAny();
    try {
      for (long waited = 0; writer.isPresent() && waited < PATIENCE_MS; waited += LOOK_MS) {
        // Never one that writes: the log would wait for that for ever.
        if (!isRunning(division.getRaftLog())
            && writer.get().getState() == Thread.State.TIMED_WAITING) {
          writer.get().interrupt();
          return;
        }
        TimeUnit.MILLISECONDS.sleep(LOOK_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
