package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.document.SearchIndex.Neighbor;
import io.quorate.store.Hash128;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.ReaderUtil;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.search.AcceptDocs;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.util.Bits;
import org.jspecify.annotations.Nullable;

/** Runs approximate nearest-neighbor searches on a snapshot of a vector index. */
final class VectorSearcher implements SearchIndex.VectorSnapshot {
  /** The relative rounding error of Lucene's scores. */
  private static final float SCORE_TOLERANCE = 1e-5f;

  /**
   * The safety margin, in standard deviations, that is added to the number of nearest neighbors
   * expected in each segment. Lucene uses the same value.
   */
  private static final int DEVIATIONS = 16;

  /** The minimum number of extra neighbors that are returned if scores are approximate. */
  private static final int MIN_OVERSAMPLING = 10;

  private final IndexSnapshot<List<List<UnreachableVectorFinder.EntryPoint>>> index;
  private final VectorSimilarityFunction similarity;
  private final Runnable onDamaged;
  private final List<SegmentGraphSearcher> searches = new ArrayList<>();

  /**
   * Creates a searcher over an index snapshot.
   *
   * @param onDamaged the callback to invoke if the index cannot be read
   */
  VectorSearcher(
      IndexSnapshot<List<List<UnreachableVectorFinder.EntryPoint>>> index,
      VectorSimilarityFunction similarity,
      Runnable onDamaged) {
    this.index = index;
    this.similarity = similarity;
    this.onDamaged = onDamaged;
  }

  @Override
  public List<Neighbor> nearest(
      float[] target, int limit, int candidates, @Nullable Predicate<Hash128> filter) {
    try {
      float[] scaled = scaled(target, index.position().scale());
      var all = new ArrayList<ScoreDoc>();
      for (LeafReaderContext segment : index.reader().leaves()) {
        int minCandidates = limit + UnreachableVectorFinder.candidates(segment, target.length);
        var search =
            new SegmentGraphSearcher(
                segment,
                similarity,
                index.auxiliaryData().get(segment.ord),
                scaled,
                candidates(segment, minCandidates, candidates));
        searches.add(search);
        for (ScoreDoc hit :
            search.nearest(
                limit, filter == null ? search.live() : new LazyFilter(segment, filter))) {
          all.add(new ScoreDoc(hit.doc + segment.docBase, hit.score));
        }
      }
      all.sort((one, other) -> Float.compare(other.score, one.score));
      int wanted = oversampled(limit);
      var near = new LinkedHashMap<Hash128, Neighbor>();
      float last = 0;
      for (ScoreDoc hit : all) {
        if (near.size() >= wanted && hit.score < last * (1 - SCORE_TOLERANCE)) {
          break;
        }
        Neighbor next = near(hit.doc);
        near.putIfAbsent(next.vector(), next);
        last = near.size() <= wanted ? hit.score : last;
      }
      return List.copyOf(near.values());
    } catch (IOException e) {
      onDamaged.run();
      throw new UncheckedIOException(e);
    } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
      // Lucene fails this way on a corrupt graph whose checksum has not been verified yet.
      onDamaged.run();
      throw new UncheckedIOException(new IOException(e));
    }
  }

  /**
   * Returns how many neighbors the caller must rescore from the stored vectors to find the {@code
   * limit} nearest ones. Quantization errors can move a neighbor down by a few ranks.
   */
  private int oversampled(int limit) {
    return isQuantized() ? limit + Math.max(MIN_OVERSAMPLING, limit / 2) : limit;
  }

  @Override
  public long comparisons() {
    return searches.stream().mapToLong(SegmentGraphSearcher::comparisons).sum();
  }

  @Override
  public boolean isQuantized() {
    return index.reader().leaves().stream().anyMatch(WideVectors::isQuantized);
  }

  /**
   * Returns the number of nearest-neighbor candidates to collect from one segment: a share of the
   * total in proportion to the segment's size, plus a margin. The result is at least {@code
   * minCandidates}, because even a small segment may contain all of the nearest vectors.
   */
  private int candidates(LeafReaderContext segment, int minCandidates, int totalCandidates) {
    double share = segment.reader().numDocs() / (double) Math.max(1, index.reader().numDocs());
    double expected = share * totalCandidates;
    double margin = DEVIATIONS * Math.sqrt(expected * (1 - share));
    return (int) Math.min(totalCandidates, Math.max(minCandidates, expected + margin));
  }

  private Neighbor near(int document) throws IOException {
    List<LeafReaderContext> segments = index.reader().leaves();
    LeafReaderContext segment = segments.get(ReaderUtil.subIndex(document, segments));
    int segmentDocId = document - segment.docBase;
    BinaryDocValues holders = segment.reader().getBinaryDocValues(VectorIndex.HOLDER);
    Bytes holder =
        holders != null && holders.advanceExact(segmentDocId)
            ? SegmentKeyReader.bytes(holders.binaryValue())
            : null;
    return new Neighbor(
        VectorIndex.hash(new SegmentKeyReader(segment).of(segmentDocId)),
        holder == null || holder.isEmpty() ? null : holder);
  }

  @Override
  public List<DocumentUpdate> pendingUpdates() {
    return index.touched();
  }

  @Override
  public long changes() {
    return index.changes();
  }

  @Override
  public void close() {
    try {
      index.reader().decRef();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static float[] scaled(float[] vector, float factor) {
    if (factor == 1 || factor == 0) {
      return vector;
    }
    float[] scaled = new float[vector.length];
    for (int i = 0; i < scaled.length; i++) {
      // Clamp each component, so that computing a similarity score cannot overflow a float.
      scaled[i] = Math.clamp(vector[i] * factor, -1e15f, 1e15f);
    }
    return scaled;
  }

  /** A lazy filter that is evaluated only for the documents that a graph search visits. */
  private static final class LazyFilter extends AcceptDocs implements Bits {
    private final SegmentKeyReader keys;
    private final @Nullable Bits live;
    private final LeafReaderContext leaf;
    private final Predicate<Hash128> filter;

    /**
     * The cached filter results by Lucene document ID. One search may traverse the graph twice and
     * visit a document again.
     */
    private final Map<Integer, Boolean> cache = new HashMap<>();

    LazyFilter(LeafReaderContext leaf, Predicate<Hash128> filter) {
      this.leaf = leaf;
      this.live = leaf.reader().getLiveDocs();
      this.keys = new SegmentKeyReader(leaf);
      this.filter = filter;
    }

    @Override
    public Bits bits() {
      return this;
    }

    @Override
    public boolean get(int document) {
      try {
        Boolean known = cache.get(document);
        if (known == null) {
          known =
              (live == null || live.get(document))
                  && filter.test(VectorIndex.hash(keys.of(document)));
          cache.put(document, known);
        }
        return known;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public int length() {
      return leaf.reader().maxDoc();
    }

    @Override
    public int cost() {
      return leaf.reader().numDocs();
    }

    @Override
    public DocIdSetIterator iterator() {
      throw new UnsupportedOperationException(
          "graph searches only use random access to the filter");
    }
  }
}
