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
    // Allow as many threads as merges. With fewer threads, Lucene would pause the largest merge
    // until the others finish, while they wait for the process-wide merge lock that it holds. A
    // lower limit on merges would stall the indexing thread.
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
   * Blocks until the merge lock is acquired. Returns false without the lock if the merge was
   * aborted, in which case it finishes immediately.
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
