package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The part of a collection's state that every write of documents reads or changes. Before entry
 * version 3, the record has only the number of documents.
 *
 * @param dataRevision the revision of the last change to a document
 * @param fence the ID of the last fence against writes
 * @param fenceTerm the term in which that fence holds. A later leader may lack writes on which the
 *     owner of the fence relies
 * @param fenceExpiresMs the cluster time at which that fence ends
 */
record CollectionCounters(
    long documents, long dataRevision, long fence, long fenceTerm, long fenceExpiresMs) {
  private static final int BYTES = 5 * Long.BYTES;

  static CollectionCounters read(StateReader state, long collection) {
    Bytes stored = state.get(ColumnFamily.DOCUMENT, Keyspace.documentCount(collection));
    var in = ByteBuffer.wrap(Arrays.copyOf((stored == null ? Bytes.EMPTY : stored).array(), BYTES));
    return new CollectionCounters(
        in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  void write(Batch batch, long collection) {
    var out = ByteBuffer.allocate(BYTES).putLong(documents).putLong(dataRevision);
    Bytes all = Bytes.wrap(out.putLong(fence).putLong(fenceTerm).putLong(fenceExpiresMs).array());
    batch.put(
        ColumnFamily.DOCUMENT,
        Keyspace.documentCount(collection),
        batch.version() >= 3 ? all : all.head(Long.BYTES));
  }

  boolean isFenced(Batch batch) {
    return fenceTerm == batch.term() && batch.timeMs() < fenceExpiresMs;
  }

  CollectionCounters withFence(long id, long term, long expiresMs) {
    return new CollectionCounters(documents, dataRevision, id, term, expiresMs);
  }

  /** Returns the counters after a write of documents, which is only possible without a fence. */
  CollectionCounters afterWrite(int added, long revision) {
    return new CollectionCounters(documents + added, revision, 0, 0, 0);
  }
}
