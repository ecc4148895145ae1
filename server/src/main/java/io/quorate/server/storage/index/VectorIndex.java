package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.DistinctVectors;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.Touched;
import io.quorate.engine.View;
import io.quorate.proto.v1.Metric;
import io.quorate.store.Hash128;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.KnnFloatVectorField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.TieredMergePolicy;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/** Each distinct vector once, by its hash. */
final class VectorIndex extends CollectionIndex<List<List<UnreachableVectors.Lone>>> {
  static final String VECTOR = "vector";

  /**
   * Id of the only document that had the vector when it was put in. A search need not look for
   * others, but must see whether this one still has it.
   */
  static final String HOLDER = "holder";

  /** Instead of an id: there were several. */
  private static final BytesRef MANY = new BytesRef();

  /** Heap for each vector while a merge makes a graph. */
  private static final int GRAPH_BYTES = 400;

  /** Of one segment. */
  private static final long MOST_VECTORS = Runtime.getRuntime().maxMemory() / 8 / GRAPH_BYTES;

  /** The share of all vectors that may lie in small segments: each merge writes all anew. */
  private static final double SCATTERED = 0.2;

  private final DistinctVectors vectors;
  private final UnreachableVectors lone;

  VectorIndex(DistinctVectors vectors, Path folder) throws IOException {
    super(folder, config(vectors.dimension()));
    this.vectors = vectors;
    this.lone = new UnreachableVectors(similarity());
  }

  private static IndexWriterConfig config(int dimension) {
    // Each segment has a graph of its own that a search must walk.
    var policy = new TieredMergePolicy().setSegmentsPerTier(3);
    policy.setMaxMergedSegmentMB(
        Math.max(1, (double) MOST_VECTORS * Float.BYTES * dimension / (1 << 20)));
    return new IndexWriterConfig().setCodec(new HighDimensionCodec()).setMergePolicy(policy);
  }

  @Override
  DistinctVectors content() {
    return vectors;
  }

  /** See {@link #open}. */
  SearchIndex.@Nullable Vectors part(long generation, long changes) {
    IndexSnapshot<List<List<UnreachableVectors.Lone>>> found = open(generation, changes);
    return found == null ? null : new VectorSearcher(found, similarity(), this::damaged);
  }

  @Override
  List<Bytes> keys(Touched document) {
    return Stream.of(document.before(), document.now())
        .filter(hash -> !hash.equals(Hash128.ZERO))
        .map(hash -> Bytes.wrap(hash.bytes()))
        .toList();
  }

  @Override
  List<Bytes> keys(View view, @Nullable Bytes after, int most) {
    Hash128 last = after == null ? null : hash(after);
    return view.read(state -> vectors.list(state, last, most)).stream()
        .map(hash -> Bytes.wrap(hash.bytes()))
        .toList();
  }

  static Hash128 hash(Bytes key) {
    return Hash128.read(key.array(), 0);
  }

  @Override
  void settle(View view, Bytes key) throws IOException {
    List<Bytes> holders = view.read(state -> vectors.holders(state, hash(key), 2));
    boolean isIn = isIn(key);
    if (holders.isEmpty()) {
      if (isIn) {
        writer.deleteDocuments(term(key));
      }
    } else if (!isIn) {
      BytesRef holder = holders.size() == 1 ? new BytesRef(holders.getFirst().array()) : MANY;
      add(key, view.read(state -> vectors.vector(state, holders.getFirst())), holder);
    } else if (holders.size() > 1 && (fresh.containsKey(key) || !MANY.equals(found(key, HOLDER)))) {
      // No other update: this one does no harm if the state loses what it was made for.
      writer.updateBinaryDocValue(term(key), HOLDER, MANY);
    }
    if (isIn == holders.isEmpty()) {
      fresh.put(key, !isIn);
    }
  }

  private void add(Bytes key, float[] numbers, BytesRef holder) throws IOException {
    if (mark.scale() == 0) {
      mark = mark.scaled(vectors.metric() == Metric.COSINE ? 1 : scale(numbers));
    }
    Document document = keyed(key);
    document.add(
        new KnnFloatVectorField(
            VECTOR, VectorSearcher.scaled(numbers, mark.scale()), similarity()));
    document.add(new BinaryDocValuesField(HOLDER, holder));
    writer.addDocument(document);
  }

  /**
   * Lucene compares with few digits near 0 and none beyond 10^38: vectors go in with lengths around
   * 1, as the first one has it. Of distances it takes the square, and 1 / (1 + that) says the same
   * of all small ones: so lengths are greater there. A power of two, which changes no digit.
   */
  private float scale(float[] first) {
    int length = vectors.metric() == Metric.EUCLIDEAN ? 16 : 0;
    double squares = 0;
    for (float each : first) {
      squares += (double) each * each;
    }
    return squares == 0
        ? 0
        : (float)
            Math.scalb(1.0, Math.clamp(length - Math.getExponent(Math.sqrt(squares)), -120, 120));
  }

  private VectorSimilarityFunction similarity() {
    return switch (vectors.metric()) {
      case COSINE -> VectorSimilarityFunction.DOT_PRODUCT; // of vectors of length 1
      case DOT -> VectorSimilarityFunction.MAXIMUM_INNER_PRODUCT;
      case EUCLIDEAN, UNRECOGNIZED -> VectorSimilarityFunction.EUCLIDEAN;
    };
  }

  @Override
  void compact(DirectoryReader reader) throws IOException {
    int all = reader.numDocs();
    int largest =
        reader.leaves().stream().mapToInt(leaf -> leaf.reader().numDocs()).max().orElse(0);
    if (all <= MOST_VECTORS && all - largest > SCATTERED * all) {
      writer.forceMerge(1, false);
    }
  }

  @Override
  boolean improve(DirectoryReader reader, long nanos) throws IOException {
    return lone.goOn(reader, nanos);
  }

  @Override
  List<List<UnreachableVectors.Lone>> companion(DirectoryReader of) {
    return lone.all(of);
  }
}
