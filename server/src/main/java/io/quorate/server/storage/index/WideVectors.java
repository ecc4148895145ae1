package io.quorate.server.storage.index;

import io.quorate.command.Limits;
import java.io.IOException;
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
 * design record 054.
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

  private final KnnVectorsFormat fullPrecision =
      new Lucene99HnswVectorsFormat(MAX_CONNECTIONS, BEAM_WIDTH);
  private final KnnVectorsFormat quantized =
      new Lucene104HnswScalarQuantizedVectorsFormat(
          ScalarEncoding.UNSIGNED_BYTE, MAX_CONNECTIONS, BEAM_WIDTH);
  private final long minQuantizedBytes;

  /** Creates the format. Lucene's service loader calls this constructor. */
  public WideVectors() {
    this(MIN_QUANTIZED_BYTES);
  }

  WideVectors(long minQuantizedBytes) {
    super("QuorateWide");
    this.minQuantizedBytes = minQuantizedBytes;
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
    if (!shouldQuantize(state)) {
      return fullPrecision.fieldsWriter(state);
    }
    state.segmentInfo.putAttribute(QUANTIZATION, LUCENE104_8_BIT);
    return quantized.fieldsWriter(state);
  }

  private boolean shouldQuantize(SegmentWriteState state) {
    if (state.context.context() != IOContext.Context.MERGE) {
      // The size of a flushed segment is not known yet, but the indexing buffer keeps it small.
      return false;
    }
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
