package io.quorate.document;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.Bytes;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.MetadataPaths;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.StateReader;
import io.quorate.store.UnreadableRecordException;
import io.quorate.store.WorkBudget;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a document, excluding its vector, which is kept in a separate record.
 *
 * @param vectorHash the digest hash of the vector record, or {@link Hash128#ZERO} if the document
 *     has no vector
 * @param vector the hash that identifies the vector in {@link DistinctVectors}, or {@link
 *     Hash128#ZERO} if the document has no vector
 * @param revision the revision of the last write
 * @param createRevision the revision of the write that created the document
 * @param metadata the serialized metadata
 */
record DocumentRecord(
    long version,
    long revision,
    long createRevision,
    Hash128 vectorHash,
    Hash128 vector,
    Bytes metadata) {
  static final int HEADER_BYTES = 3 * 8 + 2 * Hash128.BYTES;

  /**
   * The size of serialized metadata up to which heap usage is not estimated before decoding,
   * because it is negligible.
   */
  private static final int SMALL_METADATA_BYTES = 8 << 10;

  static @Nullable DocumentRecord find(StateReader state, Bytes key) {
    Bytes stored = state.get(ColumnFamily.DOCUMENT, key);
    return stored == null ? null : decode(stored);
  }

  static DocumentRecord decode(Bytes stored) {
    byte[] header = stored.array();
    return new DocumentRecord(
        BigEndianLongs.get(header, 0),
        BigEndianLongs.get(header, 8),
        BigEndianLongs.get(header, 16),
        Hash128.read(header, 24),
        Hash128.read(header, 24 + Hash128.BYTES),
        stored.from(HEADER_BYTES));
  }

  Bytes encode() {
    byte[] header = new byte[HEADER_BYTES];
    BigEndianLongs.put(header, 0, version);
    BigEndianLongs.put(header, 8, revision);
    BigEndianLongs.put(header, 16, createRevision);
    vectorHash.write(header, 24);
    vector.write(header, 24 + Hash128.BYTES);
    return Bytes.wrap(header).concat(metadata);
  }

  boolean hasVector() {
    return !vectorHash.equals(Hash128.ZERO);
  }

  /** Estimates the heap that the decoded metadata needs. */
  long heapBytes() {
    try {
      long objects =
          DecodedSizeEstimator.objects(
              Fields.getDescriptor(), CodedInputStream.newInstance(metadata.array()));
      return 3L * metadata.size() + objects * DecodedSizeEstimator.OBJECT_BYTES;
    } catch (IOException e) {
      throw new UnreadableRecordException("a document cannot be read: " + e.getMessage());
    }
  }

  /**
   * Decodes the document's metadata. The caller must not keep the result after reading the next
   * document, because the request's memory limit accounts for only one decoded document at a time.
   */
  Fields fields(StateReader state) {
    if (metadata.size() > SMALL_METADATA_BYTES) {
      state.reserveTransient(heapBytes());
    }
    return fields();
  }

  Fields fields() {
    try {
      return Fields.parseFrom(metadata.array());
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableRecordException("a document cannot be read: " + e.getMessage());
    }
  }

  /** Decodes the fields that contain the given paths, and counts that as work of a log entry. */
  Fields fields(Set<String> paths, Batch batch) {
    return fields(MetadataPaths.withRoots(paths), batch.budget());
  }

  /**
   * Decodes only the named top-level fields. The others are skipped, so the cost does not depend on
   * how many values they have.
   */
  Fields fields(Set<String> names, WorkBudget budget) {
    var selected = Fields.newBuilder();
    if (names.isEmpty()) {
      return selected.build();
    }
    try {
      CodedInputStream in = CodedInputStream.newInstance(metadata.array());
      while (in.readTag() != 0) {
        int size = in.readRawVarint32();
        int start = in.getTotalBytesRead();
        // The first tag is always that of the field's name, because a name is never empty.
        in.readTag();
        if (names.contains(in.readString())) {
          selected.addFields(Field.parser().parseFrom(metadata.array(), start, size));
        }
        in.skipRawBytes(start + size - in.getTotalBytesRead());
        budget.decode(1);
      }
    } catch (IOException e) {
      throw new UnreadableRecordException("a document cannot be read: " + e.getMessage());
    }
    Fields fields = selected.build();
    budget.compare(MetadataValueOrder.count(fields), fields.getSerializedSize());
    return fields;
  }

  /** Returns the client-facing form of the document, without its metadata or vector. */
  Document.Builder describe(String id) {
    return Document.newBuilder()
        .setId(id)
        .setVersion(version)
        .setRevision(revision)
        .setCreateRevision(createRevision);
  }
}
