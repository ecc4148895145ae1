package io.quorate.server.raft.ratis;

import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Drives a take-over of a {@link SimulatedCluster}, some questions at a time. It has a thread of
 * its own, which runs only while the caller waits.
 */
final class SimulatedCoordinator {
  /** A driver does not wait for ever. */
  private static final int QUESTIONS = 80;

  @SuppressWarnings("serial")
  private static final class Stopped extends RuntimeException {}

  /** Id of the node on which it runs. */
  final String node;

  final boolean acceptsLoss;
  private final Semaphore mine = new Semaphore(0);
  private final Semaphore theirs = new Semaphore(0);
  private final Thread thread;
  private int allowed;
  private int left = QUESTIONS;
  private boolean over;
  private @Nullable Throwable failure;

  SimulatedCoordinator(String node, boolean acceptsLoss, Runnable work) {
    this.node = node;
    this.acceptsLoss = acceptsLoss;
    thread = Thread.ofPlatform().daemon().start(() -> run(work));
  }

  private void run(Runnable work) {
    mine.acquireUninterruptibly();
    try {
      work.run();
    } catch (Stopped stopped) {
      // Each step is safe to be the last one.
    } catch (RuntimeException | AssertionError e) {
      failure = e;
    } finally {
      over = true;
      theirs.release();
    }
  }

  /** Returns when it has asked so many more questions, or has ended. */
  void ask(int questions) {
    if (!over) {
      allowed = questions;
      mine.release();
      theirs.acquireUninterruptibly();
      if (failure != null) {
        throw new AssertionError(failure.toString(), failure);
      }
    }
  }

  /** It asks nothing more. */
  void stop() {
    left = 0;
    ask(1);
  }

  boolean isOver() {
    return over;
  }

  /** Whether the caller is this driver. */
  boolean runs() {
    return Thread.currentThread().equals(thread);
  }

  /** For the driver, before each question. */
  void awaitTurn() {
    if (allowed == 0) {
      theirs.release();
      mine.acquireUninterruptibly();
    }
    allowed--;
    if (left-- <= 0) {
      throw new Stopped();
    }
  }
}
