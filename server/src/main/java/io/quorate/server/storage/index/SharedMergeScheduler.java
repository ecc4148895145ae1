package io.quorate.server.storage.index;

import io.quorate.server.concurrent.ThreadPriority;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.util.ThreadInterruptedException;

/**
 * Runs Lucene merges in the background. To limit memory use, only one large and one small merge run
 * at a time across all indexes of the process. Small merges must not wait for a large one, which
 * can take minutes, because every segment takes heap and memory mappings.
 */
final class SharedMergeScheduler extends ConcurrentMergeScheduler {
  private static final int MAX_MERGES = 1000;
  private static final int MAX_SMALL_DOCUMENTS = 10_000;
  private static final ReentrantLock SMALL_LOCK = new ReentrantLock(true);
  private static final ReentrantLock LARGE_LOCK = new ReentrantLock(true);

  SharedMergeScheduler() {
    // Allow one thread per merge to avoid a deadlock. With fewer threads, Lucene would pause the
    // largest merge, which may hold the process-wide merge lock that the other merges are waiting
    // for. Allowing fewer merges instead would stall the indexing thread.
    setMaxMergesAndThreads(MAX_MERGES, MAX_MERGES);
  }

  @Override
  protected void doMerge(MergeSource source, MergePolicy.OneMerge merge) throws IOException {
    ThreadPriority.lower();
    ReentrantLock lock = merge.totalNumDocs() > MAX_SMALL_DOCUMENTS ? LARGE_LOCK : SMALL_LOCK;
    boolean locked = acquireMergeLock(lock, merge);
    try {
      super.doMerge(source, merge);
    } finally {
      if (locked) {
        lock.unlock();
      }
    }
  }

  /**
   * Blocks until the process-wide merge lock is acquired. If the merge is aborted first, returns
   * false without the lock; an aborted merge does no work and does not need it.
   */
  private static boolean acquireMergeLock(ReentrantLock lock, MergePolicy.OneMerge merge) {
    try {
      while (!merge.isAborted()) {
        if (lock.tryLock(50, TimeUnit.MILLISECONDS)) {
          return true;
        }
      }
      return false;
    } catch (InterruptedException e) {
      throw new ThreadInterruptedException(e);
    }
  }
}
