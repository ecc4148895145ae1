package io.quorate.server.storage.index;

import io.quorate.command.Limits;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.apache.lucene.codecs.KnnFieldVectorsWriter;
import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.KnnVectorsReader;
import org.apache.lucene.codecs.KnnVectorsWriter;
import org.apache.lucene.codecs.hnsw.FlatVectorScorerUtil;
import org.apache.lucene.codecs.lucene104.Lucene104HnswScalarQuantizedVectorsFormat;
import org.apache.lucene.codecs.lucene104.Lucene104ScalarQuantizedVectorsFormat;
import org.apache.lucene.codecs.lucene99.Lucene99FlatVectorsFormat;
import org.apache.lucene.codecs.lucene99.Lucene99HnswVectorsFormat;
import org.apache.lucene.codecs.lucene99.Lucene99HnswVectorsWriter;
import org.apache.lucene.index.FieldInfo;
import org.apache.lucene.index.MergeState;
import org.apache.lucene.index.SegmentInfo;
import org.apache.lucene.index.SegmentReadState;
import org.apache.lucene.index.SegmentWriteState;
import org.apache.lucene.index.Sorter;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.util.IORunnable;
import org.apache.lucene.util.IOUtils;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues.ScalarEncoding;
import org.jspecify.annotations.Nullable;

/**
 * Lucene's HNSW vector format, with the dimension limit raised to the maximum that a collection
 * allows, and with 8-bit scalar quantization for large segments. Lucene loads this class through
 * the format name stored in index files, so that name must not change.
 *
 * <p>A quantized segment has all files of a full-precision segment, plus the quantized vectors and
 * a segment attribute that marks it. See docs/development/design/documents.md.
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

  /**
   * The {@link QuantizationSample#ambiguousFraction} above which a segment is not quantized,
   * because too many searches would have to be repeated at full precision.
   */
  private static final double MAX_AMBIGUOUS_FRACTION = 0.25;

  /** The attribute of a quantized segment: its {@link QuantizationSample#relativeError}. */
  private static final String QUANTIZATION_ERROR = "QuorateWide.quantizationError";

  /** The attribute of a segment that is not quantized because of its sample. */
  private static final String QUANTIZATION_REJECTED = "QuorateWide.quantizationRejected";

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
  private volatile boolean mayQuantize = true;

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

  static boolean isQuantized(SegmentInfo segment) {
    return segment.getAttribute(QUANTIZATION_ERROR) != null;
  }

  /** Returns the {@link QuantizationSample#relativeError} of a quantized segment. */
  static double quantizationError(SegmentInfo segment) {
    return Double.parseDouble(segment.getAttribute(QUANTIZATION_ERROR));
  }

  static boolean isQuantizationRejected(SegmentInfo segment) {
    return segment.getAttribute(QUANTIZATION_REJECTED) != null;
  }

  /** Sets whether later merges may quantize their segments. Thread-safe. */
  void setMayQuantize(boolean mayQuantize) {
    this.mayQuantize = mayQuantize;
  }

  @Override
  public KnnVectorsWriter fieldsWriter(SegmentWriteState state) throws IOException {
    boolean isMerge = state.context.context() == IOContext.Context.MERGE;
    if (!isMerge && deferGraphs.getAsBoolean()) {
      state.segmentInfo.putAttribute(GRAPH_DEFERRED, "true");
      return withoutGraph.fieldsWriter(state);
    }
    // The size of a flushed segment is not known yet, but the indexing buffer keeps it small.
    return isMerge && mayQuantize && isLarge(state)
        ? new SamplingWriter(state)
        : fullPrecision.fieldsWriter(state);
  }

  private boolean isLarge(SegmentWriteState state) {
    int dimension = 0;
    for (FieldInfo field : state.fieldInfos) {
      dimension = Math.max(dimension, field.getVectorDimension());
    }
    return dimension >= MIN_QUANTIZED_DIMENSION
        && (long) state.segmentInfo.maxDoc() * dimension * Float.BYTES >= minQuantizedBytes;
  }

  private KnnVectorsWriter writerFor(QuantizationSample sample, SegmentWriteState state)
      throws IOException {
    if (sample.ambiguousFraction() > MAX_AMBIGUOUS_FRACTION) {
      state.segmentInfo.putAttribute(QUANTIZATION_REJECTED, "true");
      return fullPrecision.fieldsWriter(state);
    }
    state.segmentInfo.putAttribute(QUANTIZATION_ERROR, Double.toString(sample.relativeError()));
    if (sample.ambiguousFraction() == 0) {
      return quantized.fieldsWriter(state);
    }
    // Some searches will be repeated at full precision, and need a graph that was built that way.
    // Building it takes four times as much page cache.
    return new Lucene99HnswVectorsWriter(
        state,
        MAX_CONNECTIONS,
        BEAM_WIDTH,
        new Lucene99FlatVectorsFormat(FlatVectorScorerUtil.getLucene99FlatVectorsScorer()),
        new Lucene104ScalarQuantizedVectorsFormat(ScalarEncoding.UNSIGNED_BYTE).fieldsWriter(state),
        1,
        null);
  }

  @Override
  public KnnVectorsReader fieldsReader(SegmentReadState state) throws IOException {
    return (isQuantized(state.segmentInfo) ? quantized : fullPrecision).fieldsReader(state);
  }

  @Override
  public int getMaxDimensions(String field) {
    return Limits.DIMENSION;
  }

  /** Postpones the choice of a merge's format until Lucene provides the vectors. */
  private final class SamplingWriter extends KnnVectorsWriter {
    private final SegmentWriteState state;
    private @Nullable KnnVectorsWriter writer;

    SamplingWriter(SegmentWriteState state) {
      this.state = state;
    }

    @Override
    public IORunnable mergeOneField(FieldInfo field, MergeState merge) throws IOException {
      if (writer == null) {
        writer = writerFor(QuantizationSample.of(merge), state);
      }
      return writer.mergeOneField(field, merge);
    }

    @Override
    public void finish() throws IOException {
      Objects.requireNonNull(writer).finish();
    }

    @Override
    public void close() throws IOException {
      IOUtils.close(writer);
    }

    @Override
    public long ramBytesUsed() {
      return writer == null ? 0 : writer.ramBytesUsed();
    }

    @Override
    public KnnFieldVectorsWriter<?> addField(FieldInfo field) {
      throw new UnsupportedOperationException("only merges are sampled");
    }

    @Override
    public void flush(int maxDoc, Sorter.DocMap sortMap) {
      throw new UnsupportedOperationException("only merges are sampled");
    }
  }
}
