package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.DistinctVectors;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Quantization;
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
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.TieredMergePolicy;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * The HNSW vector index of a collection. It stores each distinct vector once, keyed by its hash.
 *
 * <p>Lucene compares Euclidean distances for every metric, because differences of floats stay
 * precise for close vectors, whereas their cosines round to 1. For the cosine metric, the index
 * holds unit vectors. For the dot metric, see {@link InnerProducts}.
 */
final class VectorIndex extends CollectionIndex<List<SegmentGraph>> {
  /**
   * The name of the Lucene field that stores the ID of the document that a vector belongs to, if
   * only one document had that vector when it was indexed. A search must still verify that the
   * document's vector has not changed since.
   */
  static final String HOLDER = "holder";

  /** The value stored instead of a document ID if several documents share the vector. */
  private static final BytesRef MULTIPLE_HOLDERS = new BytesRef();

  /**
   * The number of heap bytes that Lucene needs per vector while a segment merge builds an HNSW
   * graph.
   */
  private static final int GRAPH_BYTES_PER_VECTOR = 400;

  /**
   * The maximum number of vectors in one segment, so that a merge uses at most an eighth of the
   * heap.
   */
  private static final long MAX_SEGMENT_VECTORS =
      Runtime.getRuntime().maxMemory() / 8 / GRAPH_BYTES_PER_VECTOR;

  /**
   * The fraction of vectors that may be outside the largest Lucene segment. Above this fraction,
   * all segments are merged, which rewrites every vector.
   */
  private static final double MAX_UNMERGED_FRACTION = 0.2;

  private final DistinctVectors vectors;
  private final DeferredGraphMergePolicy merges;
  private final WideVectors format;
  private final UnreachableVectorFinder unreachable;

  VectorIndex(DistinctVectors vectors, Path directory) throws IOException {
    this(vectors, directory, WideVectors.MIN_QUANTIZED_BYTES);
  }

  /**
   * Opens an index with a custom threshold for quantization.
   *
   * @param minQuantizedBytes the size of a segment's vectors from which it is quantized
   */
  VectorIndex(DistinctVectors vectors, Path directory, long minQuantizedBytes) throws IOException {
    this(vectors, directory, minQuantizedBytes, mergePolicy(vectors.dimension()));
  }

  private VectorIndex(
      DistinctVectors vectors,
      Path directory,
      long minQuantizedBytes,
      DeferredGraphMergePolicy merges)
      throws IOException {
    this(vectors, directory, merges, new WideVectors(minQuantizedBytes, merges::isBulkLoading));
  }

  private VectorIndex(
      DistinctVectors vectors, Path directory, DeferredGraphMergePolicy merges, WideVectors format)
      throws IOException {
    super(
        directory,
        new IndexWriterConfig().setCodec(new HighDimensionCodec(format)).setMergePolicy(merges));
    this.vectors = vectors;
    this.merges = merges;
    this.format = format;
    this.unreachable = new UnreachableVectorFinder(IndexPosition.progress(writer));
  }

  private static DeferredGraphMergePolicy mergePolicy(int dimension) {
    // Keep the segment count low, because a search must traverse one graph per segment.
    var policy = new TieredMergePolicy().setSegmentsPerTier(3);
    policy.setMaxMergedSegmentMB(
        Math.max(1, (double) MAX_SEGMENT_VECTORS * Float.BYTES * dimension / (1 << 20)));
    return new DeferredGraphMergePolicy(policy, MAX_SEGMENT_VECTORS);
  }

  @Override
  DistinctVectors content() {
    return vectors;
  }

  @Override
  void update(IndexedContent current) {
    super.update(current);
    format.setMayQuantize(
        ((DistinctVectors) current).quantization() != Quantization.QUANTIZATION_OFF);
  }

  /**
   * Returns a vector searcher for the caller's view of the data, or null if the index cannot serve
   * that view. The caller must close the searcher.
   *
   * @param generation a counter that increases whenever a full sync replaces the node's data
   * @param changes the number of changes applied in the caller's view
   */
  SearchIndex.@Nullable VectorSnapshot searcher(long generation, long changes) {
    IndexSnapshot<List<SegmentGraph>> snapshot = acquireSnapshot(generation, changes);
    return snapshot == null
        ? null
        : new VectorSearcher(snapshot, vectors.metric(), this::markDamaged);
  }

  @Override
  List<Bytes> keys(DocumentUpdate document) {
    return Stream.of(document.oldVector(), document.newVector())
        .filter(hash -> !hash.equals(Hash128.ZERO))
        .map(hash -> Bytes.wrap(hash.bytes()))
        .toList();
  }

  @Override
  List<Bytes> keys(StateView view, @Nullable Bytes after, int limit) {
    Hash128 last = after == null ? null : hash(after);
    return view.read(state -> vectors.list(state, last, limit)).stream()
        .map(hash -> Bytes.wrap(hash.bytes()))
        .toList();
  }

  static Hash128 hash(Bytes key) {
    return Hash128.read(key.array(), 0);
  }

  @Override
  void reindex(StateView view, Bytes key) throws IOException {
    List<Bytes> holders = view.read(state -> vectors.documentIds(state, hash(key), 2));
    boolean isIndexed = contains(key);
    if (holders.isEmpty()) {
      if (isIndexed) {
        writer.deleteDocuments(term(key));
      }
    } else if (!isIndexed) {
      BytesRef holder =
          holders.size() == 1 ? new BytesRef(holders.getFirst().array()) : MULTIPLE_HOLDERS;
      add(key, view.read(state -> vectors.vector(state, holders.getFirst())), holder);
    } else if (holders.size() > 1
        && (unrefreshedKeys.containsKey(key) || !MULTIPLE_HOLDERS.equals(docValue(key, HOLDER)))) {
      // Mark the vector as shared by several documents. This is the only field update made in
      // place, and it is safe because the mark stays valid even if the write that caused it is
      // rolled back.
      writer.updateBinaryDocValue(term(key), HOLDER, MULTIPLE_HOLDERS);
    }
    if (isIndexed == holders.isEmpty()) {
      unrefreshedKeys.put(key, !isIndexed);
    }
  }

  private void add(Bytes key, float[] components, BytesRef holder) throws IOException {
    Document document = newDocument(key);
    double length = LengthRange.length(components);
    var range = LengthRange.of(length);
    double factor =
        vectors.metric() == DistanceMetric.DOT
            ? InnerProducts.addLength(document, length)
            : LengthRange.STORED_LENGTH / range.unit();
    document.add(
        new KnnFloatVectorField(
            range.field(),
            LengthRange.scaled(components, factor),
            VectorSimilarityFunction.EUCLIDEAN));
    document.add(new BinaryDocValuesField(HOLDER, holder));
    writer.addDocument(document);
  }

  /** Hits are checked and scored against the state, so a corrupt index can only lower recall. */
  @Override
  boolean canServeUnverified() {
    return true;
  }

  @Override
  boolean scheduleMerges(boolean isBulkLoading) throws IOException {
    merges.setBulkLoading(isBulkLoading);
    writer.maybeMerge();
    return isBulkLoading && merges.isSaturated();
  }

  @Override
  int unfinishedEntries(DirectoryReader reader) {
    return reader.leaves().stream()
        .map(leaf -> (SegmentReader) leaf.reader())
        .filter(segment -> WideVectors.isGraphDeferred(segment.getSegmentInfo().info))
        .mapToInt(SegmentReader::numDocs)
        .sum();
  }

  @Override
  void compact(DirectoryReader reader) throws IOException {
    int all = reader.numDocs();
    int largest =
        reader.leaves().stream().mapToInt(leaf -> leaf.reader().numDocs()).max().orElse(0);
    if (all <= MAX_SEGMENT_VECTORS && all - largest > MAX_UNMERGED_FRACTION * all) {
      writer.forceMerge(1, false);
    }
  }

  @Override
  boolean improve(DirectoryReader reader, long nanos) throws IOException {
    return unreachable.checkNewVectors(reader, nanos);
  }

  @Override
  String improvementProgress() {
    return unreachable.encode();
  }

  @Override
  List<SegmentGraph> auxiliaryData(DirectoryReader of) throws IOException {
    return unreachable.graphs(of);
  }
}
