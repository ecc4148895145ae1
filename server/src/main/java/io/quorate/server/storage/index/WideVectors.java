package io.quorate.server.storage.index;

import io.quorate.command.Limits;
import java.io.IOException;
import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.KnnVectorsReader;
import org.apache.lucene.codecs.KnnVectorsWriter;
import org.apache.lucene.codecs.lucene99.Lucene99HnswVectorsFormat;
import org.apache.lucene.index.SegmentReadState;
import org.apache.lucene.index.SegmentWriteState;

/**
 * Lucene's graphs of vectors, with as many dimensions as collections may have. Lucene finds this
 * class by the name that its files have.
 */
public final class WideVectors extends KnnVectorsFormat {
  private static final int CONNECTIONS = 16;
  private static final int CONSIDERED = 100;

  private final KnnVectorsFormat graphs = new Lucene99HnswVectorsFormat(CONNECTIONS, CONSIDERED);

  /** Called by Lucene. */
  public WideVectors() {
    super("QuorateWide");
  }

  @Override
  public KnnVectorsWriter fieldsWriter(SegmentWriteState state) throws IOException {
    return graphs.fieldsWriter(state);
  }

  @Override
  public KnnVectorsReader fieldsReader(SegmentReadState state) throws IOException {
    return graphs.fieldsReader(state);
  }

  @Override
  public int getMaxDimensions(String field) {
    return Limits.DIMENSION;
  }
}
