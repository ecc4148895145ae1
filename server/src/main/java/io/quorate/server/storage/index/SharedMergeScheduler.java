package io.quorate.server.storage.index;

import io.quorate.server.concurrent.ThreadPriority;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.util.ThreadInterruptedException;

/**
 * Runs Lucene merges in the background, but only one at a time across all indexes of the process,
 * to limit memory use.
 */
final class SharedMergeScheduler extends ConcurrentMergeScheduler {
  private static final int MAX_MERGES = 1000;
  private static final ReentrantLock MERGE_LOCK = new ReentrantLock(true);

  SharedMergeScheduler() {
    // Allow one thread per merge to avoid a deadlock. With fewer threads, Lucene would pause the
    // largest merge, which may hold the process-wide merge lock that the other merges are waiting
    // for. Allowing fewer merges instead would stall the indexing thread.
    setMaxMergesAndThreads(MAX_MERGES, MAX_MERGES);
  }

  @Override
  protected void doMerge(MergeSource source, MergePolicy.OneMerge merge) throws IOException {
    ThreadPriority.lower();
    boolean locked = acquireMergeLock(merge);
    try {
      super.doMerge(source, merge);
    } finally {
      if (locked) {
        MERGE_LOCK.unlock();
      }
    }
  }

  /**
   * Blocks until the process-wide merge lock is acquired. If the merge is aborted first, returns
   * false without the lock; an aborted merge does no work and does not need it.
   */
  private static boolean acquireMergeLock(MergePolicy.OneMerge merge) {
    try {
      while (!merge.isAborted()) {
        if (MERGE_LOCK.tryLock(50, TimeUnit.MILLISECONDS)) {
          return true;
        }
      }
      return false;
    } catch (InterruptedException e) {
      throw new ThreadInterruptedException(e);
    }
  }
}
