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
 * Lucene's HNSW vector format, with the dimension limit raised to the maximum that a collection
 * allows. Lucene loads this class through the format name stored in index files, so that name must
 * not change.
 */
public final class WideVectors extends KnnVectorsFormat {
  private static final int MAX_CONNECTIONS = 16;
  private static final int BEAM_WIDTH = 100;

  private final KnnVectorsFormat delegate =
      new Lucene99HnswVectorsFormat(MAX_CONNECTIONS, BEAM_WIDTH);

  /** Creates the format. Lucene's service loader calls this constructor. */
  public WideVectors() {
    super("QuorateWide");
  }

  @Override
  public KnnVectorsWriter fieldsWriter(SegmentWriteState state) throws IOException {
    return delegate.fieldsWriter(state);
  }

  @Override
  public KnnVectorsReader fieldsReader(SegmentReadState state) throws IOException {
    return delegate.fieldsReader(state);
  }

  @Override
  public int getMaxDimensions(String field) {
    return Limits.DIMENSION;
  }
}
