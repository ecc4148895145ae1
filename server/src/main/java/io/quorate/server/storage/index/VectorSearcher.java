package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.Near;
import io.quorate.document.SearchIndex.Touched;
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

/** Searches the vectors of an index. */
final class VectorSearcher implements SearchIndex.Vectors {
  /** By which scores of Lucene may be wrong. */
  private static final float ROUNDING = 1e-5f;

  /** Lucene's own searches have the same margin. */
  private static final int DEVIATIONS = 16;

  private final IndexSnapshot<List<List<UnreachableVectors.Lone>>> index;
  private final VectorSimilarityFunction similarity;
  private final Runnable damaged;

  /**
   * @param damaged told when it could not be read
   */
  VectorSearcher(
      IndexSnapshot<List<List<UnreachableVectors.Lone>>> index,
      VectorSimilarityFunction similarity,
      Runnable damaged) {
    this.index = index;
    this.similarity = similarity;
    this.damaged = damaged;
  }

  @Override
  public List<Near> nearest(
      float[] wanted, int most, int candidates, @Nullable Predicate<Hash128> accepts) {
    try {
      float[] scaled = scaled(wanted, index.mark().scale());
      var all = new ArrayList<ScoreDoc>();
      for (LeafReaderContext segment : index.reader().leaves()) {
        int least = most + UnreachableVectors.candidates(segment, wanted.length);
        var search =
            new GraphSearch(
                segment,
                similarity,
                index.companion().get(segment.ord),
                scaled,
                candidates(segment, least, candidates));
        for (ScoreDoc each :
            search.nearest(
                most, accepts == null ? search.live() : new Accepted(segment, accepts))) {
          all.add(new ScoreDoc(each.doc + segment.docBase, each.score));
        }
      }
      all.sort((one, other) -> Float.compare(other.score, one.score));
      var near = new LinkedHashMap<Hash128, Near>();
      float last = 0;
      for (ScoreDoc each : all) {
        if (near.size() >= most && each.score < last * (1 - ROUNDING)) {
          break;
        }
        Near next = near(each.doc);
        near.putIfAbsent(next.vector(), next);
        last = near.size() <= most ? each.score : last;
      }
      return List.copyOf(near.values());
    } catch (IOException e) {
      damaged.run();
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Of each segment only as many as it may have among all, with a margin: a search then costs
   * little more than one of a single segment. But also a small one may have all of the nearest.
   */
  private int candidates(LeafReaderContext segment, int least, int ofAll) {
    double share = segment.reader().numDocs() / (double) Math.max(1, index.reader().numDocs());
    double expected = share * ofAll;
    double margin = DEVIATIONS * Math.sqrt(expected * (1 - share));
    return (int) Math.min(ofAll, Math.max(least, expected + margin));
  }

  private Near near(int document) throws IOException {
    List<LeafReaderContext> segments = index.reader().leaves();
    LeafReaderContext segment = segments.get(ReaderUtil.subIndex(document, segments));
    int place = document - segment.docBase;
    BinaryDocValues holders = segment.reader().getBinaryDocValues(VectorIndex.HOLDER);
    Bytes holder =
        holders != null && holders.advanceExact(place)
            ? SegmentKeys.bytes(holders.binaryValue())
            : null;
    return new Near(
        VectorIndex.hash(new SegmentKeys(segment).of(place)),
        holder == null || holder.isEmpty() ? null : holder);
  }

  @Override
  public List<Touched> touched() {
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

  static float[] scaled(float[] vector, float by) {
    if (by == 1 || by == 0) {
      return vector;
    }
    float[] scaled = new float[vector.length];
    for (int i = 0; i < scaled.length; i++) {
      scaled[i] = Math.clamp(vector[i] * by, -1e15f, 1e15f); // larger ones are nowhere near
    }
    return scaled;
  }

  /** Asked of those documents alone that a search comes by. */
  private static final class Accepted extends AcceptDocs implements Bits {
    private final SegmentKeys keys;
    private final @Nullable Bits live;
    private final LeafReaderContext leaf;
    private final Predicate<Hash128> accepts;

    /** For the second walk. */
    private final Map<Integer, Boolean> answers = new HashMap<>();

    Accepted(LeafReaderContext leaf, Predicate<Hash128> accepts) {
      this.leaf = leaf;
      this.live = leaf.reader().getLiveDocs();
      this.keys = new SegmentKeys(leaf);
      this.accepts = accepts;
    }

    @Override
    public Bits bits() {
      return this;
    }

    @Override
    public boolean get(int document) {
      try {
        Boolean known = answers.get(document);
        if (known == null) {
          known =
              (live == null || live.get(document))
                  && accepts.test(VectorIndex.hash(keys.of(document)));
          answers.put(document, known);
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
      throw new UnsupportedOperationException("searches of graphs ask one by one");
    }
  }
}
