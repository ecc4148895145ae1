package io.quorate.server.storage.index;

import io.quorate.server.concurrent.Niceness;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.util.ThreadInterruptedException;

/** Merges beside the writing thread, but of all indexes of this process one: each takes memory. */
final class SharedMergeScheduler extends ConcurrentMergeScheduler {
  private static final int MANY = 1000;
  private static final ReentrantLock TURN = new ReentrantLock(true);

  SharedMergeScheduler() {
    // With fewer threads the largest merge would be held up until the others are done, which wait
    // for it here; and with fewer merges who writes would have to wait.
    setMaxMergesAndThreads(MANY, MANY);
  }

  @Override
  protected void doMerge(MergeSource source, MergePolicy.OneMerge merge) throws IOException {
    Niceness.lower();
    boolean isMyTurn = awaitTurn(merge);
    try {
      super.doMerge(source, merge);
    } finally {
      if (isMyTurn) {
        TURN.unlock();
      }
    }
  }

  /** False when it is no longer wanted: it ends as soon as it begins. */
  private static boolean awaitTurn(MergePolicy.OneMerge merge) {
    try {
      while (!merge.isAborted()) {
        if (TURN.tryLock(50, TimeUnit.MILLISECONDS)) {
          return true;
        }
      }
      return false;
    } catch (InterruptedException e) {
      throw new ThreadInterruptedException(e);
    }
  }
}
