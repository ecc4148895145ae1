package io.quorate.server.ratis;

import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks and leadership listeners on a dedicated thread, so that they never run on Ratis'
 * threads while those hold Ratis' locks. Listeners are no longer notified after {@link #stop}.
 */
final class RaftEventExecutor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftEventExecutor.class);

  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(
          NodeThreads.platform().name("quorate-raft-events").factory());
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile boolean stopped;

  void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }

  void run(Runnable task) {
    executor.execute(task);
  }

  void leadershipChanged() {
    if (!stopped) {
      executor.execute(() -> listeners.forEach(RaftEventExecutor::notifyListener));
    }
  }

  /**
   * Runs a listener and logs any exception, so that one failing listener does not affect the
   * others.
   */
  private static void notifyListener(Runnable listener) {
    try {
      listener.run();
    } catch (RequestException stopping) {
      LOG.debug("a leadership listener could not handle the change: {}", stopping.getMessage());
    } catch (RuntimeException e) {
      LOG.error("a leadership listener failed", e);
    }
  }

  void stop() {
    stopped = true;
  }

  boolean isStopped() {
    return stopped;
  }

  @Override
  public void close() {
    executor.shutdown();
  }
}
