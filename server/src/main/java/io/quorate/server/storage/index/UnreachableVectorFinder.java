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
 * Finds the vectors that an HNSW graph search cannot reach, which happens when a distant cluster of
 * vectors has no incoming edges. Each vector is searched for once. A vector that is not found
 * becomes an additional entry point for {@link SegmentGraphSearcher}, which also makes its
 * neighbors reachable. Not thread-safe.
 */
final class UnreachableVectorFinder {
  /**
   * The maximum number of unreachable vectors per Lucene segment that are used as extra entry
   * points into the HNSW graph. More would slow searches down too much.
   */
  private static final int MAX_PER_SEGMENT = 5_000;

  /**
   * An unreachable vector, with its components as stored in the index. It remains an entry point
   * after its document is deleted.
   */
  static final class EntryPoint {
    /** The ordinal of the vector within its segment. */
    final int ordinal;

    final int document;
    final float[] components;

    private EntryPoint(int ordinal, int document, float[] components) {
      this.ordinal = ordinal;
      this.document = document;
      this.components = components;
    }
  }

  /**
   * The progress and results of the search for unreachable vectors in one Lucene segment. The
   * results stay valid, because a segment's HNSW graph never changes.
   */
  private static final class Segment {
    private final List<EntryPoint> entryPoints = new ArrayList<>();
    private int next;
  }

  private final Map<Object, Segment> segments = new HashMap<>();
  private final VectorSimilarityFunction similarity;

  UnreachableVectorFinder(VectorSimilarityFunction similarity) {
    this.similarity = similarity;
  }

  /**
   * Returns the HNSW candidate list size for checking whether a segment's vectors are reachable.
   * Real searches use at least this size, so they reach the same vectors. The size depends on the
   * segment, because too small a list would report thousands of vectors as unreachable.
   */
  static int candidates(LeafReaderContext leaf, int dimension) {
    return Math.clamp(
        leaf.reader().maxDoc() / 300, 30, SearchIndex.VectorSnapshot.candidates(dimension));
  }

  /**
   * Checks whether an HNSW graph search can reach each newly indexed vector, for up to the given
   * time. Returns true if all vectors have been checked.
   */
  boolean checkNewVectors(DirectoryReader reader, long nanos) throws IOException {
    long startNanos = System.nanoTime();
    var present = new HashSet<Object>();
    for (LeafReaderContext leaf : reader.leaves()) {
      present.add(key(leaf));
    }
    segments.keySet().retainAll(present);
    for (LeafReaderContext leaf : reader.leaves()) {
      Segment segment = segments.computeIfAbsent(key(leaf), key -> new Segment());
      FloatVectorValues vectors = leaf.reader().getFloatVectorValues(VectorIndex.VECTOR);
      for (; vectors != null && segment.next < vectors.size(); segment.next++) {
        if (System.nanoTime() - startNanos > nanos) {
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
    if ((live != null && !live.get(document)) || segment.entryPoints.size() >= MAX_PER_SEGMENT) {
      return;
    }
    float[] components = vectors.vectorValue(segment.next).clone();
    var search =
        new SegmentGraphSearcher(
            leaf, similarity, segment.entryPoints, components, candidates(leaf, components.length));
    if (!search.reaches(document)) {
      segment.entryPoints.add(new EntryPoint(segment.next, document, components));
    }
  }

  /**
   * Returns the unreachable vectors found so far in each segment of the reader, ordered by ordinal.
   */
  List<List<EntryPoint>> all(DirectoryReader reader) {
    return reader.leaves().stream()
        .map(leaf -> segments.get(key(leaf)))
        .map(segment -> segment == null ? List.<EntryPoint>of() : List.copyOf(segment.entryPoints))
        .toList();
  }
}
