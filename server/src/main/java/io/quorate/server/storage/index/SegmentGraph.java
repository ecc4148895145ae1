package io.quorate.server.storage.index;

import java.io.IOException;
import java.util.List;
import org.apache.lucene.codecs.lucene99.Lucene99HnswVectorsReader;
import org.apache.lucene.codecs.perfield.PerFieldKnnVectorsFormat;
import org.apache.lucene.index.SegmentInfo;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues;
import org.jspecify.annotations.Nullable;

/**
 * The HNSW graph of the vectors of one length range in one Lucene segment. Its vectors are numbered
 * by their ordinals, which differ from Lucene's document IDs. Thread-safe.
 *
 * @param innerProducts the scores of the dot metric, or null to search by Euclidean distance
 * @param entryPoints the vectors that {@link UnreachableVectorFinder} has found. They remain entry
 *     points after their documents are deleted.
 */
record SegmentGraph(
    SegmentReader segment,
    LengthRange range,
    @Nullable InnerProducts innerProducts,
    List<Integer> entryPoints) {

  Lucene99HnswVectorsReader reader() {
    var fields = (PerFieldKnnVectorsFormat.FieldsReader) segment.getVectorReader();
    return (Lucene99HnswVectorsReader) fields.getFieldReader(range.field());
  }

  SegmentInfo info() {
    return segment.getSegmentInfo().info;
  }

  /** Opens the vectors of a quantized segment. */
  QuantizedByteVectorValues quantizedVectors() throws IOException {
    return (QuantizedByteVectorValues) reader().getQuantizedVectorValues(range.field());
  }
}
