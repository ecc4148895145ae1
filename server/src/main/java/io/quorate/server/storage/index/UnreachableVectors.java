package io.quorate.server.storage.index;

import io.quorate.document.SearchIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.FloatVectorValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.util.Bits;

/**
 * Vectors that their graph does not lead to: a cluster that is far from all others may have no link
 * from these. So each vector of a graph is searched for once, and one that is not found becomes a
 * further way into the graph ({@link GraphSearch}), by which its neighbours are found as well. By
 * one thread.
 */
final class UnreachableVectors {
  /** More would take longer than they are worth. */
  private static final int MOST = 5_000;

  /** One of them, with its numbers as they are in the index. It stays when it is deleted. */
  static final class Lone {
    /** Its place among the vectors of its segment. */
    final int ordinal;

    final int document;
    final float[] numbers;

    private Lone(int ordinal, int document, float[] numbers) {
      this.ordinal = ordinal;
      this.document = document;
      this.numbers = numbers;
    }
  }

  /** Of a segment, whose graph never changes. */
  private static final class Segment {
    private final List<Lone> lone = new ArrayList<>();
    private int next;
  }

  private final Map<Object, Segment> segments = new HashMap<>();
  private final VectorSimilarityFunction similarity;

  UnreachableVectors(VectorSimilarityFunction similarity) {
    this.similarity = similarity;
  }

  /**
   * Searches of the segment consider at least as many, so that they find what was found here. With
   * too few for its size, thousands would count as lone.
   */
  static int candidates(LeafReaderContext leaf, int dimension) {
    return Math.clamp(leaf.reader().maxDoc() / 300, 30, SearchIndex.Vectors.candidates(dimension));
  }

  /** Searches for the vectors that are new, for a while; true when none is left. */
  boolean goOn(DirectoryReader reader, long nanos) throws IOException {
    long began = System.nanoTime();
    var present = new HashSet<Object>();
    for (LeafReaderContext leaf : reader.leaves()) {
      present.add(key(leaf));
    }
    segments.keySet().retainAll(present);
    for (LeafReaderContext leaf : reader.leaves()) {
      Segment segment = segments.computeIfAbsent(key(leaf), key -> new Segment());
      FloatVectorValues vectors = leaf.reader().getFloatVectorValues(VectorIndex.VECTOR);
      for (; vectors != null && segment.next < vectors.size(); segment.next++) {
        if (System.nanoTime() - began > nanos) {
          return false;
        }
        check(leaf, vectors, segment);
      }
    }
    return true;
  }

  private static Object key(LeafReaderContext leaf) {
    return leaf.reader().getCoreCacheHelper().getKey();
  }

  private void check(LeafReaderContext leaf, FloatVectorValues vectors, Segment segment)
      throws IOException {
    int document = vectors.ordToDoc(segment.next);
    Bits live = leaf.reader().getLiveDocs();
    if ((live != null && !live.get(document)) || segment.lone.size() >= MOST) {
      return;
    }
    float[] numbers = vectors.vectorValue(segment.next).clone();
    var search =
        new GraphSearch(leaf, similarity, segment.lone, numbers, candidates(leaf, numbers.length));
    if (!search.leadsTo(document)) {
      segment.lone.add(new Lone(segment.next, document, numbers));
    }
  }

  /** Of each segment of the reader, as far as they are known, by their ordinals. */
  List<List<Lone>> all(DirectoryReader reader) {
    return reader.leaves().stream()
        .map(leaf -> segments.get(key(leaf)))
        .map(segment -> segment == null ? List.<Lone>of() : List.copyOf(segment.lone))
        .toList();
  }
}
