package io.quorate.server.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.apache.lucene.index.FilterMergePolicy;
import org.apache.lucene.index.IndexFileNames;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.MergeTrigger;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/** Reduces the merges of another policy to those that fit in the spare disk space. Thread-safe. */
final class DiskLimitedMergePolicy extends FilterMergePolicy {
  private static final int MIN_SPACE_FACTOR = 2;
  private static final int MAX_SPACE_FACTOR = 16;

  /** The running merges. */
  private final Set<LimitedMerge> merges = ConcurrentHashMap.newKeySet();

  private volatile LongSupplier spareBytes = () -> Long.MAX_VALUE;

  /** The space that a merge needs per byte, since it may copy its output to a compound file. */
  private final AtomicInteger spaceFactor = new AtomicInteger(MIN_SPACE_FACTOR);

  DiskLimitedMergePolicy(MergePolicy policy) {
    super(policy);
  }

  void limitTo(LongSupplier spareBytes) {
    this.spareBytes = spareBytes;
  }

  /** Aborts the merges whose space has been taken by other writes. */
  void abortOversized() {
    for (LimitedMerge merge : List.copyOf(merges)) {
      if (merge.bytes > spareBytes.getAsLong() && merges.remove(merge)) {
        // The space that an aborted merge returns must not start it again.
        spaceFactor.updateAndGet(factor -> Math.min(2 * factor, MAX_SPACE_FACTOR));
        merge.setAborted();
      }
    }
  }

  @Override
  public @Nullable MergeSpecification findMerges(
      MergeTrigger trigger, SegmentInfos segments, MergeContext context) throws IOException {
    return limit(super.findMerges(trigger, segments, context), context);
  }

  @Override
  public @Nullable MergeSpecification findForcedMerges(
      SegmentInfos segments,
      int maxCount,
      Map<SegmentCommitInfo, Boolean> all,
      MergeContext context)
      throws IOException {
    return limit(super.findForcedMerges(segments, maxCount, all, context), context);
  }

  private @Nullable MergeSpecification limit(
      @Nullable MergeSpecification wanted, MergeContext context) throws IOException {
    var limited = new MergeSpecification();
    for (OneMerge merge : wanted == null ? List.<OneMerge>of() : wanted.merges) {
      var sizes = new HashMap<SegmentCommitInfo, Long>();
      for (SegmentCommitInfo segment : merge.segments) {
        sizes.put(segment, size(segment, context));
      }
      long bytes = sizes.values().stream().mapToLong(Long::longValue).sum();
      var segments = new ArrayList<>(merge.segments);
      while (!segments.isEmpty() && spaceFactor.get() * bytes > spareBytes.getAsLong()) {
        var largest = segments.stream().max(Comparator.comparing(sizes::get)).orElseThrow();
        segments.remove(largest);
        bytes -= sizes.getOrDefault(largest, 0L);
      }
      // A single segment is worth rewriting only if that frees space.
      if (segments.size() >= Math.min(2, merge.segments.size())
          || segments.stream().anyMatch(it -> 4L * it.getDelCount() > it.info.maxDoc())) {
        limited.add(new LimitedMerge(segments, bytes));
      }
    }
    return limited.merges.isEmpty() ? null : limited;
  }

  private final class LimitedMerge extends OneMerge {
    /** The size of the live documents. */
    private final long bytes;

    LimitedMerge(List<SegmentCommitInfo> segments, long bytes) {
      super(segments);
      this.bytes = bytes;
    }

    @Override
    public void mergeInit() throws IOException {
      super.mergeInit();
      merges.add(this);
    }

    @Override
    public void mergeFinished(boolean success, boolean segmentDropped) throws IOException {
      merges.remove(this);
      if (success) {
        spaceFactor.updateAndGet(factor -> Math.max(factor / 2, MIN_SPACE_FACTOR));
      }
      // Lucene would keep the output of an aborted merge until the writer is closed.
      if (!success && getMergeInfo() != null) {
        SegmentInfo output = getMergeInfo().info;
        for (String file : output.dir.listAll()) {
          if (IndexFileNames.parseSegmentName(file).equals(output.name)) {
            IOUtils.deleteFilesIgnoringExceptions(output.dir, file);
          }
        }
      }
    }
  }
}
