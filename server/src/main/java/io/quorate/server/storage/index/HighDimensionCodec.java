package io.quorate.server.storage.index;

import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.lucene104.Lucene104Codec;

/** Lucene's default codec, with a vector format that allows more dimensions. */
final class HighDimensionCodec extends Lucene104Codec {
  private final KnnVectorsFormat vectors = new WideVectors();

  @Override
  public KnnVectorsFormat getKnnVectorsFormatForField(String field) {
    return vectors;
  }
}
