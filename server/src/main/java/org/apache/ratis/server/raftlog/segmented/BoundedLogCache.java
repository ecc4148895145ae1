package org.apache.ratis.server.raftlog.segmented;

import io.quorate.server.ratis.workaround.PrivateField;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.LogSegmentList;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the limit on the number of cached log segments. Ratis 3.3.1 evicts at most one segment
 * with unapplied or unreplicated entries per run of its eviction thread. If several segments fill
 * up between two runs, the cache grows with the backlog.
 *
 * <p>This class is in Ratis' package because the segment list is not public. Tested by {@code
 * ApplyBacklogTest}.
 */
public final class BoundedLogCache implements CacheInvalidationPolicy {
  private final CacheInvalidationPolicy standard;

  private BoundedLogCache(CacheInvalidationPolicy standard) {
    this.standard = standard;
  }

  /** Replaces the eviction policy of a log. */
  public static void install(RaftLog log) {
    PrivateField.EVICTION_POLICY.<CacheInvalidationPolicy>replace(
        PrivateField.LOG_CACHE.get(log), BoundedLogCache::new);
  }

  /** Adds the newest unused segments to Ratis' own choice, until the limit is met. */
  @Override
  public List<LogSegment> evict(
      long @Nullable [] followerNextIndices,
      long safeEvictIndex,
      long lastAppliedIndex,
      LogSegmentList segments,
      int maxCachedSegments) {
    List<LogSegment> evicted =
        new ArrayList<>(
            standard.evict(
                followerNextIndices,
                safeEvictIndex,
                lastAppliedIndex,
                segments,
                maxCachedSegments));
    long excess = segments.countCached() - evicted.size() - maxCachedSegments;
    for (int i = segments.size() - 1; i >= 0 && excess > 0; i--) {
      LogSegment segment = segments.get(i);
      boolean isBeingRead =
          segment.containsIndex(lastAppliedIndex + 1)
              || (followerNextIndices != null
                  && Arrays.stream(followerNextIndices).anyMatch(segment::containsIndex));
      boolean isOnDisk = segment.getEndIndex() <= safeEvictIndex;
      if (segment.hasCache() && isOnDisk && !isBeingRead && !evicted.contains(segment)) {
        evicted.add(segment);
        excess--;
      }
    }
    return evicted;
  }
}
