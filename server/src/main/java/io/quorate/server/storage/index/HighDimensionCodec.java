package io.quorate.server.storage.index;

import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.lucene104.Lucene104Codec;

/**
 * Lucene's default codec, with a vector format that allows more dimensions and quantizes large
 * segments.
 */
final class HighDimensionCodec extends Lucene104Codec {
  private final KnnVectorsFormat vectors;

  HighDimensionCodec(WideVectors vectors) {
    this.vectors = vectors;
  }

  @Override
  public KnnVectorsFormat getKnnVectorsFormatForField(String field) {
    return vectors;
  }
}
