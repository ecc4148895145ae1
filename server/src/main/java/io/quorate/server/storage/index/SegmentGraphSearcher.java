package io.quorate.server.storage.index;

import io.quorate.server.storage.index.UnreachableVectorFinder.EntryPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.search.AcceptDocs;
import org.apache.lucene.search.KnnCollector;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TopKnnCollector;
import org.apache.lucene.search.knn.KnnSearchStrategy;
import org.apache.lucene.util.BitSetIterator;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.FixedBitSet;

/**
 * Searches the HNSW graph of one segment for one query vector. The first pass starts at the graph's
 * entry point. A second pass starts at any {@link UnreachableVectorFinder} that are closer than the
 * first results.
 */
final class SegmentGraphSearcher {
  /**
   * The minimum number of top hits within which an unreachable vector must rank to be used as an
   * extra entry point into the HNSW graph. It applies even if the query asks for fewer hits.
   */
  private static final int MIN_HITS = 10;

  private static final KnnSearchStrategy FROM_ENTRY = KnnSearchStrategy.Hnsw.DEFAULT;

  private final LeafReader segment;
  private final VectorSimilarityFunction similarity;
  private final List<EntryPoint> unreachable;
  private final float[] target;
  private final int candidates;
  private long comparisons;

  SegmentGraphSearcher(
      LeafReaderContext leaf,
      VectorSimilarityFunction similarity,
      List<EntryPoint> unreachable,
      float[] target,
      int candidates) {
    this.segment = leaf.reader();
    this.similarity = similarity;
    this.unreachable = unreachable;
    this.target = target;
    this.candidates = candidates;
  }

  /** Returns a filter that accepts all documents that are not deleted. */
  AcceptDocs live() {
    return AcceptDocs.fromLiveDocs(segment.getLiveDocs(), segment.maxDoc());
  }

  /**
   * Returns unordered candidate documents, possibly with duplicates, that include the {@code limit}
   * nearest ones.
   */
  List<ScoreDoc> nearest(int limit, AcceptDocs accepted) throws IOException {
    ScoreDoc[] found = walk(collector(FROM_ENTRY), accepted);
    var all = new ArrayList<>(Arrays.asList(found));
    List<EntryPoint> missed = missed(found, Math.max(limit, MIN_HITS));
    if (!missed.isEmpty()) {
      all.addAll(Arrays.asList(walk(collector(seededWith(missed)), accepted)));
    }
    Bits acceptedBits = accepted.bits();
    for (EntryPoint each : missed) {
      if (acceptedBits == null || acceptedBits.get(each.document)) {
        all.add(new ScoreDoc(each.document, score(each)));
      }
    }
    return all;
  }

  /**
   * Returns whether the graph search in {@link #nearest} would find the given document. This is
   * faster than a full search because it stops at that document.
   */
  boolean reaches(int document) throws IOException {
    var first = new UntilFound(document, collector(FROM_ENTRY));
    ScoreDoc[] found = walk(first, live());
    List<EntryPoint> missed = first.isFound ? List.of() : missed(found, MIN_HITS);
    if (!missed.isEmpty()) {
      found = walk(new UntilFound(document, collector(seededWith(missed))), live());
    }
    return Arrays.stream(found).anyMatch(each -> each.doc == document);
  }

  private KnnCollector collector(KnnSearchStrategy strategy) {
    return new TopKnnCollector(candidates, Integer.MAX_VALUE, strategy);
  }

  private ScoreDoc[] walk(KnnCollector collector, AcceptDocs accepted) throws IOException {
    try {
      segment.searchNearestVectors(VectorIndex.VECTOR, target, collector, accepted);
    } finally {
      comparisons += collector.visitedCount();
    }
    return collector.topDocs().scoreDocs;
  }

  long comparisons() {
    return comparisons;
  }

  /**
   * Returns the vectors that the graph search missed because no path leads to them, and that are
   * close enough to rank among the top {@code hits}.
   */
  private List<EntryPoint> missed(ScoreDoc[] found, int hits) {
    float minScore = found.length < hits ? Float.NEGATIVE_INFINITY : found[hits - 1].score;
    var missed = new ArrayList<EntryPoint>();
    for (EntryPoint each : unreachable) {
      if (score(each) >= minScore
          && Arrays.stream(found).noneMatch(hit -> hit.doc == each.document)) {
        missed.add(each);
      }
    }
    return missed;
  }

  private float score(EntryPoint other) {
    comparisons++;
    return similarity.compare(target, other.components);
  }

  private KnnSearchStrategy seededWith(List<EntryPoint> seeds) {
    var ordinals = new FixedBitSet(segment.maxDoc());
    seeds.forEach(each -> ordinals.set(each.ordinal));
    return new KnnSearchStrategy.Seeded(
        new BitSetIterator(ordinals, seeds.size()), seeds.size(), FROM_ENTRY);
  }

  /** A collector that stops the graph search as soon as it visits a given document. */
  private static final class UntilFound extends KnnCollector.Decorator {
    private final int target;
    private boolean isFound;

    UntilFound(int target, KnnCollector collector) {
      super(collector);
      this.target = target;
    }

    @Override
    public boolean collect(int document, float similarity) {
      isFound |= document == target;
      return super.collect(document, similarity);
    }

    @Override
    public boolean earlyTerminated() {
      return isFound;
    }
  }
}
