package io.quorate.server.storage.index;

import io.quorate.command.Limits;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.KnnVectorsReader;
import org.apache.lucene.codecs.KnnVectorsWriter;
import org.apache.lucene.codecs.lucene104.Lucene104HnswScalarQuantizedVectorsFormat;
import org.apache.lucene.codecs.lucene99.Lucene99HnswVectorsFormat;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentInfo;
import org.apache.lucene.index.SegmentReadState;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.SegmentWriteState;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues.ScalarEncoding;

/**
 * Lucene's HNSW vector format, with the dimension limit raised to the maximum that a collection
 * allows, and with 8-bit scalar quantization for large segments. Lucene loads this class through
 * the format name stored in index files, so that name must not change.
 *
 * <p>A quantized segment has all files of a full-precision segment, plus the quantized vectors and
 * a segment attribute that marks it. Versions without quantization can therefore read it too. See
 * docs/design/documents.md.
 */
public final class WideVectors extends KnnVectorsFormat {
  /**
   * The size of a segment's full-precision vectors, in bytes, from which it is quantized. Smaller
   * segments fit in the page cache anyway.
   */
  static final long MIN_QUANTIZED_BYTES = 32L << 20;

  /** With fewer dimensions, quantization saves little memory compared with the graph's size. */
  private static final int MIN_QUANTIZED_DIMENSION = 64;

  private static final int MAX_CONNECTIONS = 16;
  private static final int BEAM_WIDTH = 100;

  /** The segment attribute that names the format of the quantized vectors, if there are any. */
  private static final String QUANTIZATION = "QuorateWide.quantization";

  private static final String LUCENE104_8_BIT = "lucene104-uint8";

  /** The segment attribute that marks a segment whose graph a later merge will build. */
  private static final String GRAPH_DEFERRED = "QuorateWide.graphDeferred";

  /** Lucene omits the graph of any segment that has fewer vectors than this threshold. */
  private final KnnVectorsFormat withoutGraph =
      new Lucene99HnswVectorsFormat(MAX_CONNECTIONS, BEAM_WIDTH, 10_000_000);

  private final KnnVectorsFormat fullPrecision =
      new Lucene99HnswVectorsFormat(MAX_CONNECTIONS, BEAM_WIDTH);
  private final KnnVectorsFormat quantized =
      new Lucene104HnswScalarQuantizedVectorsFormat(
          ScalarEncoding.UNSIGNED_BYTE, MAX_CONNECTIONS, BEAM_WIDTH);
  private final long minQuantizedBytes;
  private final BooleanSupplier deferGraphs;

  /** Creates the format. Lucene's service loader calls this constructor. */
  public WideVectors() {
    this(MIN_QUANTIZED_BYTES, () -> false);
  }

  /**
   * Creates the format for writing.
   *
   * @param minQuantizedBytes the size of a segment's vectors from which it is quantized
   * @param deferGraphs whether new segments are flushed without a graph
   */
  WideVectors(long minQuantizedBytes, BooleanSupplier deferGraphs) {
    super("QuorateWide");
    this.minQuantizedBytes = minQuantizedBytes;
    this.deferGraphs = deferGraphs;
  }

  /** Returns whether a segment was flushed without a graph, so that searches must scan it. */
  static boolean isGraphDeferred(SegmentInfo segment) {
    return segment.getAttribute(GRAPH_DEFERRED) != null;
  }

  /** Returns whether graph searches of a segment compute approximate scores. */
  static boolean isQuantized(LeafReaderContext segment) {
    return isQuantized(((SegmentReader) segment.reader()).getSegmentInfo().info);
  }

  private static boolean isQuantized(SegmentInfo segment) {
    return LUCENE104_8_BIT.equals(segment.getAttribute(QUANTIZATION));
  }

  @Override
  public KnnVectorsWriter fieldsWriter(SegmentWriteState state) throws IOException {
    boolean isMerge = state.context.context() == IOContext.Context.MERGE;
    if (!isMerge && deferGraphs.getAsBoolean()) {
      state.segmentInfo.putAttribute(GRAPH_DEFERRED, "true");
      return withoutGraph.fieldsWriter(state);
    }
    // The size of a flushed segment is not known yet, but the indexing buffer keeps it small.
    if (!isMerge || !shouldQuantize(state)) {
      return fullPrecision.fieldsWriter(state);
    }
    state.segmentInfo.putAttribute(QUANTIZATION, LUCENE104_8_BIT);
    return quantized.fieldsWriter(state);
  }

  private boolean shouldQuantize(SegmentWriteState state) {
    int dimension = state.fieldInfos.fieldInfo(VectorIndex.VECTOR).getVectorDimension();
    return dimension >= MIN_QUANTIZED_DIMENSION
        && (long) state.segmentInfo.maxDoc() * dimension * Float.BYTES >= minQuantizedBytes;
  }

  @Override
  public KnnVectorsReader fieldsReader(SegmentReadState state) throws IOException {
    return (isQuantized(state.segmentInfo) ? quantized : fullPrecision).fieldsReader(state);
  }

  @Override
  public int getMaxDimensions(String field) {
    return Limits.DIMENSION;
  }
}
