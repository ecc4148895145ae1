package io.quorate.harness.load;

import java.util.concurrent.CountDownLatch;

/** Sends operations continuously from {@link #start} until {@link #stop}. */
interface LoadGenerator {
  void start();

  /** Stops sending new operations. Outstanding operations are allowed to complete. */
  void stop();

  /**
   * Returns a latch that is released once the generator has stopped and no operations are
   * outstanding.
   */
  CountDownLatch idle();

  /** Returns the number of operations that have not completed. Valid only after {@link #stop}. */
  long unfinished();
}
