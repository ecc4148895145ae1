package io.quorate.server.storage.index;

import io.quorate.document.SearchIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.FieldInfo;
import org.apache.lucene.index.FloatVectorValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.util.Bits;
import org.jspecify.annotations.Nullable;

/**
 * Finds the vectors that an HNSW graph search cannot reach, which happens when a distant cluster of
 * vectors has no incoming edges. Each vector is searched for once. A vector that is not found
 * becomes an additional entry point for {@link SegmentGraphSearcher}, which also makes its
 * neighbors reachable. The results are saved with the index, because finding them takes minutes for
 * a million vectors.
 *
 * <p>The highest inner products belong to vectors at the fringe of the data, which have few
 * incoming edges but answer many queries. For the dot metric, a sample of searches is therefore
 * also repeated exactly, and the vectors that they missed become entry points too. Not thread-safe.
 */
final class UnreachableVectorFinder {
  /**
   * The maximum number of unreachable vectors per graph that are used as extra entry points. More
   * would slow searches down too much.
   */
  private static final int MAX_PER_GRAPH = 5_000;

  /** The approximate maximum number of searches per graph that are repeated exactly. */
  private static final int EXACT_SEARCHES = 300;

  /** What is known about one graph. It stays valid, because a graph never changes. */
  private static final class GraphState {
    private List<Integer> entryPoints = List.of();
    private int checked;
    private @Nullable InnerProducts innerProducts;

    void add(List<Integer> ordinals) {
      entryPoints = Stream.concat(entryPoints.stream(), ordinals.stream()).distinct().toList();
    }
  }

  /** The graphs by their field and their segment's ID, which survives restarts and full syncs. */
  private final Map<String, GraphState> states = new TreeMap<>();

  /**
   * Creates a finder that continues from earlier results.
   *
   * @param saved a result of {@link #encode}, or an empty string
   */
  UnreachableVectorFinder(String saved) {
    for (String line : saved.lines().toList()) {
      String[] fields = line.split(" ", -1);
      var state = new GraphState();
      state.checked = Integer.parseInt(fields[1]);
      state.entryPoints = Arrays.stream(fields).skip(2).map(Integer::valueOf).toList();
      states.put(fields[0], state);
    }
  }

  /**
   * Returns the results as text. Each line has a graph's key, the number of its vectors that were
   * checked, and the ordinals of the unreachable ones, separated by spaces.
   */
  String encode() {
    var text = new StringBuilder();
    states.forEach((key, state) -> {
      text.append(key).append(' ').append(state.checked);
      state.entryPoints.forEach(ordinal -> text.append(' ').append(ordinal));
      text.append('\n');
    });
    return text.toString();
  }

  /**
   * Returns the HNSW candidate list size for checking whether a segment's vectors are reachable.
   * Real searches use at least this size, so they reach the same vectors. The size depends on the
   * segment, because too small a list would report thousands of vectors as unreachable.
   */
  static int candidates(SegmentReader segment, int dimension) {
    return Math.clamp(segment.maxDoc() / 300, 30, SearchIndex.VectorSnapshot.candidates(dimension));
  }

  /** Returns the reader's graphs with the entry points found so far, and forgets all others. */
  List<SegmentGraph> graphs(DirectoryReader reader) throws IOException {
    var graphs = new ArrayList<SegmentGraph>();
    var keys = new HashSet<String>();
    for (LeafReaderContext leaf : reader.leaves()) {
      var segment = (SegmentReader) leaf.reader();
      for (FieldInfo field : segment.getFieldInfos()) {
        // A field outlives its last vector.
        if (field.hasVectorValues() && segment.getFloatVectorValues(field.name).size() > 0) {
          var range = LengthRange.ofField(field.name);
          keys.add(key(segment, range));
          GraphState state = state(segment, range);
          if (state.innerProducts == null) {
            state.innerProducts = InnerProducts.read(segment, range);
          }
          graphs.add(new SegmentGraph(segment, range, state.innerProducts, state.entryPoints));
        }
      }
    }
    states.keySet().retainAll(keys);
    return graphs;
  }

  private GraphState state(SegmentReader segment, LengthRange range) {
    return states.computeIfAbsent(key(segment, range), _ -> new GraphState());
  }

  private static String key(SegmentReader segment, LengthRange range) {
    return HexFormat.of().formatHex(segment.getSegmentInfo().info.getId()) + "/" + range.field();
  }

  /**
   * Checks whether an HNSW graph search can reach each newly indexed vector, for up to the given
   * time. Returns true if all vectors have been checked.
   */
  boolean checkNewVectors(DirectoryReader reader, long nanos) throws IOException {
    long startNanos = System.nanoTime();
    for (SegmentGraph graph : graphs(reader)) {
      GraphState state = state(graph.segment(), graph.range());
      FloatVectorValues vectors = graph.segment().getFloatVectorValues(graph.range().field());
      for (; state.checked < vectors.size(); state.checked++) {
        if (System.nanoTime() - startNanos > nanos) {
          return false;
        }
        check(graph, vectors, state);
      }
    }
    return true;
  }

  private static void check(SegmentGraph graph, FloatVectorValues vectors, GraphState state)
      throws IOException {
    int ordinal = state.checked;
    Bits live = graph.segment().getLiveDocs();
    if ((live != null && !live.get(vectors.ordToDoc(ordinal)))
        || state.entryPoints.size() >= MAX_PER_GRAPH) {
      return;
    }
    float[] vector = vectors.vectorValue(ordinal).clone();
    int candidates = candidates(graph.segment(), vector.length);
    var byDistance = new SegmentGraph(graph.segment(), graph.range(), null, state.entryPoints);
    if (!new SegmentGraphSearcher(byDistance, vector, true, candidates, candidates)
        .reaches(ordinal)) {
      state.add(List.of(ordinal));
    }
    double length = LengthRange.length(vector);
    if (state.innerProducts != null
        && length > 0
        && ordinal % (16 + vectors.size() / EXACT_SEARCHES) == 0) {
      var byProduct =
          new SegmentGraph(graph.segment(), graph.range(), state.innerProducts, state.entryPoints);
      float[] query = LengthRange.scaled(vector, LengthRange.STORED_LENGTH / length);
      int usual = SearchIndex.VectorSnapshot.candidates(vector.length);
      state.add(new SegmentGraphSearcher(byProduct, query, true, usual, usual).missedNeighbors());
    }
  }
}
