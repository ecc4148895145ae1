package io.quorate.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.command.Bytes;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.UnreadableRecordException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Describes a stored record of session results, with enough information to locate a result and to
 * delete the record without reading it. The record is deleted once the client has acknowledged all
 * results in it.
 *
 * <p>There are two stored formats. A per-entry record contains all results that one log entry
 * produced for the session: {@code acknowledged:8}, followed by {@code sequence:8 length:4
 * OperationResult} for each result. A tombstone is {@code acknowledged:8 index:8}. It has a record
 * of its own, because a resolve may name a sequence number far ahead, which would keep a shared
 * record from being deleted.
 *
 * <p>Every record includes the session's acknowledged sequence number at the time of writing, which
 * avoids rewriting the session header for each operation. That number is never lost, because the
 * operation that raised it has a higher sequence number. Either the operation's result is in the
 * record, which is then not deleted until a higher acknowledged number is stored, or no result was
 * recorded and the header was rewritten.
 *
 * @param bytes the size that counts toward the session's limit
 */
record ResultRecord(Bytes key, List<Long> sequences, int bytes, Hash128 hash) {
  private static final int ACKNOWLEDGED_BYTES = 8;
  private static final int RESULT_HEADER_BYTES = 12;
  private static final int TOMBSTONE_BYTES = 16;

  ResultRecord {
    sequences = List.copyOf(sequences);
  }

  /** Returns the highest sequence number in this record. */
  long lastSequence() {
    return sequences.stream().mapToLong(Long::longValue).max().orElseThrow();
  }

  /**
   * Returns how many bytes a result adds to the record that stores a session's results for one log
   * entry.
   */
  static int bytesOf(OperationResult result) {
    return RESULT_HEADER_BYTES + result.getSerializedSize();
  }

  /**
   * Encodes all results that one log entry produced for a session, keyed by sequence number, as one
   * record.
   */
  static Bytes encode(long acknowledged, Map<Long, OperationResult> results) {
    int size = ACKNOWLEDGED_BYTES;
    for (OperationResult result : results.values()) {
      size += bytesOf(result);
    }
    byte[] bytes = new byte[size];
    ByteBuffer buffer = ByteBuffer.wrap(bytes).putLong(acknowledged);
    results.forEach((sequence, result) -> {
      int length = result.getSerializedSize();
      buffer.putLong(sequence).putInt(length);
      write(result, bytes, buffer.position(), length);
      buffer.position(buffer.position() + length);
    });
    return Bytes.wrap(bytes);
  }

  private static void write(OperationResult result, byte[] to, int offset, int length) {
    try {
      result.writeTo(CodedOutputStream.newInstance(to, offset, length));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Encodes a tombstone that is written at the given log index. */
  static Bytes encodeTombstone(long acknowledged, long index) {
    return Bytes.wrap(
        ByteBuffer.allocate(TOMBSTONE_BYTES).putLong(acknowledged).putLong(index).array());
  }

  /**
   * Creates the in-memory descriptor of a stored record of session results. The caller supplies the
   * sequence numbers, so the record does not have to be parsed.
   */
  static ResultRecord of(Bytes key, Bytes stored, List<Long> sequences, Hash128 hash) {
    return new ResultRecord(key, sequences, stored.size() - ACKNOWLEDGED_BYTES, hash);
  }

  /** Creates the descriptor of a stored result record by parsing its sequence numbers. */
  static ResultRecord of(Bytes key, Bytes stored, Hash128 hash) {
    if (Keyspace.isSessionTombstone(key)) {
      return new ResultRecord(key, List.of(Keyspace.secondNumber(key)), stored.size(), hash);
    }
    var sequences = new ArrayList<Long>();
    ByteBuffer buffer = ByteBuffer.wrap(stored.array()).position(ACKNOWLEDGED_BYTES);
    while (buffer.hasRemaining()) {
      sequences.add(buffer.getLong());
      int length = buffer.getInt();
      buffer.position(buffer.position() + length);
    }
    return of(key, stored, sequences, hash);
  }

  /**
   * Extracts from a stored result record the sequence number up to which the client had
   * acknowledged its results.
   */
  static long acknowledged(Bytes stored) {
    return ByteBuffer.wrap(stored.array()).getLong(0);
  }

  /** Extracts the result with the given sequence number from this record's stored bytes. */
  RecordedResult find(long sequence, Bytes stored) {
    ByteBuffer buffer = ByteBuffer.wrap(stored.array());
    if (Keyspace.isSessionTombstone(key)) {
      return new RecordedResult(buffer.getLong(ACKNOWLEDGED_BYTES), null);
    }
    buffer.position(ACKNOWLEDGED_BYTES);
    while (buffer.hasRemaining()) {
      long found = buffer.getLong();
      int length = buffer.getInt();
      if (found == sequence) {
        return recorded(Keyspace.secondNumber(key), buffer.limit(buffer.position() + length));
      }
      buffer.position(buffer.position() + length);
    }
    throw new UnreadableRecordException(
        "session result record has no result for sequence " + sequence);
  }

  private static RecordedResult recorded(long index, ByteBuffer result) {
    try {
      return new RecordedResult(index, parse(UnsafeByteOperations.unsafeWrap(result)));
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableRecordException("cannot decode a session result: " + e.getMessage());
    }
  }

  private static OperationResult parse(ByteString result) throws InvalidProtocolBufferException {
    try {
      return OperationResult.parseFrom(result);
    } catch (InvalidProtocolBufferException e) {
      if (!Results.isResolve(result)) {
        throw e;
      }
      // No release has applied an entry that got here, so this result needs no entry version.
      return Results.rejected(ErrorCode.TOO_LARGE, "the recorded result is nested too deeply");
    }
  }
}
