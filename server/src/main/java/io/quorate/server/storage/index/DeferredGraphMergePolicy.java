package io.quorate.server.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.lucene.index.FilterMergePolicy;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.MergeTrigger;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;

/**
 * Builds the HNSW graphs of a bulk load in a few large merges. Every merge inserts most of its
 * vectors into a new graph, so tiered merging alone would insert each vector several times.
 *
 * <p>During a bulk load, segments are flushed without a graph. This policy merges them once they
 * fill a segment or the load has ended, and leaves all other segments to the wrapped policy. See
 * docs/development/design/documents.md. Thread-safe.
 */
final class DeferredGraphMergePolicy extends FilterMergePolicy {
  /** Limits the segments without a graph, because indexing looks up every key in each segment. */
  private static final int MAX_SEGMENTS = 50;

  private final long maxVectors;
  private volatile boolean isBulkLoading;
  private volatile boolean isSaturated;

  /**
   * Wraps a policy.
   *
   * @param maxVectors the maximum number of vectors in a merged segment
   */
  DeferredGraphMergePolicy(MergePolicy others, long maxVectors) {
    super(others);
    this.maxVectors = maxVectors;
  }

  void setBulkLoading(boolean isBulkLoading) {
    this.isBulkLoading = isBulkLoading;
  }

  /** Returns whether new segments should be flushed without a graph. */
  boolean isBulkLoading() {
    return isBulkLoading;
  }

  /**
   * Returns whether a bulk load should pause, because at least a full segment of vectors was
   * waiting for a graph when merges were last selected.
   */
  boolean isSaturated() {
    return isSaturated;
  }

  @Override
  public MergeSpecification findMerges(
      MergeTrigger trigger, SegmentInfos segments, MergeContext context) throws IOException {
    var deferred = new ArrayList<SegmentCommitInfo>();
    var others = new SegmentInfos(segments.getIndexCreatedVersionMajor());
    for (SegmentCommitInfo segment : segments) {
      if (WideVectors.isGraphDeferred(segment.info)) {
        deferred.add(segment);
      } else {
        others.add(segment);
      }
    }
    List<SegmentCommitInfo> batch = firstBatch(deferred);
    isSaturated = batch.size() < deferred.size();
    if (batch.isEmpty()
        || (isBulkLoading && !isSaturated)
        || deferred.stream().anyMatch(context.getMergingSegments()::contains)) {
      return super.findMerges(trigger, others, context);
    }
    var merges = new MergeSpecification();
    merges.add(new OneMerge(batch));
    // The batch may not fit on the disk until other merges have freed space.
    MergeSpecification otherMerges = super.findMerges(trigger, others, context);
    if (otherMerges != null) {
      otherMerges.merges.forEach(merges::add);
    }
    return merges;
  }

  /** Returns as many leading segments as one merge may have, but at least one if there are any. */
  private List<SegmentCommitInfo> firstBatch(List<SegmentCommitInfo> segments) {
    long vectors = 0;
    for (int count = 0; count < segments.size(); count++) {
      vectors += segments.get(count).info.maxDoc();
      if (count == MAX_SEGMENTS || (count > 0 && vectors > maxVectors)) {
        return segments.subList(0, count);
      }
    }
    return segments;
  }
}
