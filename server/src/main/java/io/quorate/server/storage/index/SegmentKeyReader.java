package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import java.io.IOException;
import java.util.Arrays;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/** Looks up the keys of the documents in one Lucene segment, in any order. Not thread-safe. */
final class SegmentKeyReader {
  private final LeafReaderContext leaf;
  private @Nullable BinaryDocValues values;

  SegmentKeyReader(LeafReaderContext leaf) {
    this.leaf = leaf;
  }

  Bytes of(int document) throws IOException {
    // Lucene's doc values iterator only moves forward, so reading an earlier document requires a
    // new iterator.
    if (values == null || values.docID() > document) {
      values = leaf.reader().getBinaryDocValues(CollectionIndex.KEY);
    }
    if (values == null || !values.advanceExact(document)) {
      throw new IOException("found a document without a key in " + leaf);
    }
    return bytes(values.binaryValue());
  }

  static Bytes bytes(BytesRef ref) {
    return Bytes.wrap(Arrays.copyOfRange(ref.bytes, ref.offset, ref.offset + ref.length));
  }
}
