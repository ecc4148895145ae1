package io.quorate.server.ratis;

import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs one promotion in a {@link SimulatedCluster}, a few requests at a time. The promotion has its
 * own thread, which runs only while the caller is blocked.
 */
final class SimulatedCoordinator {
  /** The maximum number of requests per promotion, which simulates the coordinator's timeout. */
  private static final int MAX_REQUESTS = 80;

  @SuppressWarnings("serial")
  private static final class Stopped extends RuntimeException {}

  /** The ID of the simulated node that coordinates this promotion. */
  final String node;

  final boolean acceptsLoss;
  private final Semaphore coordinatorTurn = new Semaphore(0);
  private final Semaphore callerTurn = new Semaphore(0);
  private final Thread thread;
  private int allowed;
  private int remainingRequests = MAX_REQUESTS;
  private boolean finished;
  private @Nullable Throwable failure;

  SimulatedCoordinator(String node, boolean acceptsLoss, Runnable work) {
    this.node = node;
    this.acceptsLoss = acceptsLoss;
    thread = Thread.ofPlatform().daemon().start(() -> run(work));
  }

  private void run(Runnable work) {
    coordinatorTurn.acquireUninterruptibly();
    try {
      work.run();
    } catch (Stopped stopped) {
      // A promotion may be aborted after any step, so this is not a test failure.
    } catch (RuntimeException | AssertionError e) {
      failure = e;
    } finally {
      finished = true;
      callerTurn.release();
    }
  }

  /**
   * Lets the coordinator send the given number of additional requests. Blocks until it has sent
   * them or has finished.
   */
  void advance(int requests) {
    if (!finished) {
      allowed = requests;
      coordinatorTurn.release();
      callerTurn.acquireUninterruptibly();
      if (failure != null) {
        throw new AssertionError(failure.toString(), failure);
      }
    }
  }

  /** Aborts the promotion before its coordinator sends the next request. */
  void stop() {
    remainingRequests = 0;
    advance(1);
  }

  boolean isFinished() {
    return finished;
  }

  /** Returns whether the calling thread is this coordinator's thread. */
  boolean isCurrentThread() {
    return Thread.currentThread().equals(thread);
  }

  /**
   * Blocks until the coordinator may send another request. Called on the coordinator's thread
   * before each request.
   */
  void awaitTurn() {
    if (allowed == 0) {
      callerTurn.release();
      coordinatorTurn.acquireUninterruptibly();
    }
    allowed--;
    if (remainingRequests-- <= 0) {
      throw new Stopped();
    }
  }
}
