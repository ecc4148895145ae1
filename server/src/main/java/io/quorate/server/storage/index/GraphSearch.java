package io.quorate.server.storage.index;

import io.quorate.server.storage.index.UnreachableVectors.Lone;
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
 * One search in the graph of one segment: from its entry, and once more from those {@link
 * UnreachableVectors} that are nearer than what was found.
 */
final class GraphSearch {
  /** A lone vector counts if it would be among so many hits, also where fewer are wanted. */
  private static final int HITS = 10;

  private static final KnnSearchStrategy FROM_ENTRY = KnnSearchStrategy.Hnsw.DEFAULT;

  private final LeafReader segment;
  private final VectorSimilarityFunction similarity;
  private final List<Lone> lone;
  private final float[] wanted;
  private final int candidates;

  GraphSearch(
      LeafReaderContext leaf,
      VectorSimilarityFunction similarity,
      List<Lone> lone,
      float[] wanted,
      int candidates) {
    this.segment = leaf.reader();
    this.similarity = similarity;
    this.lone = lone;
    this.wanted = wanted;
    this.candidates = candidates;
  }

  /** All that exist. */
  AcceptDocs live() {
    return AcceptDocs.fromLiveDocs(segment.getLiveDocs(), segment.maxDoc());
  }

  /** Documents of the segment in no order, some of them twice; the {@code most} nearest as well. */
  List<ScoreDoc> nearest(int most, AcceptDocs accepted) throws IOException {
    ScoreDoc[] found = walk(collector(FROM_ENTRY), accepted);
    var all = new ArrayList<>(Arrays.asList(found));
    List<Lone> missed = missed(found, Math.max(most, HITS));
    if (!missed.isEmpty()) {
      all.addAll(Arrays.asList(walk(collector(from(missed)), accepted)));
    }
    Bits wantedOnes = accepted.bits();
    for (Lone each : missed) { // of many that seem equally near, a walk keeps some only
      if (wantedOnes == null || wantedOnes.get(each.document)) {
        all.add(new ScoreDoc(each.document, score(each)));
      }
    }
    return all;
  }

  /** Whether {@link #nearest} with as many candidates finds it; in a part of the time. */
  boolean leadsTo(int document) throws IOException {
    var first = new UntilFound(document, collector(FROM_ENTRY));
    ScoreDoc[] found = walk(first, live());
    List<Lone> missed = first.isFound ? List.of() : missed(found, HITS);
    if (!missed.isEmpty()) {
      found = walk(new UntilFound(document, collector(from(missed))), live());
    }
    return Arrays.stream(found).anyMatch(each -> each.doc == document);
  }

  private KnnCollector collector(KnnSearchStrategy strategy) {
    return new TopKnnCollector(candidates, Integer.MAX_VALUE, strategy);
  }

  private ScoreDoc[] walk(KnnCollector collector, AcceptDocs accepted) throws IOException {
    segment.searchNearestVectors(VectorIndex.VECTOR, wanted, collector, accepted);
    return collector.topDocs().scoreDocs;
  }

  /** Those that would be among so many hits, and were not found. */
  private List<Lone> missed(ScoreDoc[] found, int hits) {
    float least = found.length < hits ? Float.NEGATIVE_INFINITY : found[hits - 1].score;
    var missed = new ArrayList<Lone>();
    for (Lone each : lone) {
      if (score(each) >= least && Arrays.stream(found).noneMatch(hit -> hit.doc == each.document)) {
        missed.add(each);
      }
    }
    return missed;
  }

  private float score(Lone other) {
    return similarity.compare(wanted, other.numbers);
  }

  private KnnSearchStrategy from(List<Lone> seeds) {
    var ordinals = new FixedBitSet(segment.maxDoc());
    seeds.forEach(each -> ordinals.set(each.ordinal));
    return new KnnSearchStrategy.Seeded(
        new BitSetIterator(ordinals, seeds.size()), seeds.size(), FROM_ENTRY);
  }

  /** Ends a walk as soon as it has come to one document. */
  private static final class UntilFound extends KnnCollector.Decorator {
    private final int wanted;
    private boolean isFound;

    UntilFound(int wanted, KnnCollector collector) {
      super(collector);
      this.wanted = wanted;
    }

    @Override
    public boolean collect(int document, float similarity) {
      isFound |= document == wanted;
      return super.collect(document, similarity);
    }

    @Override
    public boolean earlyTerminated() {
      return isFound;
    }
  }
}
