package io.quorate.change;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.command.Bytes;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.MetadataValueOrder;
import io.quorate.command.Results;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.internal.v1.ChangeSummaries;
import io.quorate.proto.internal.v1.ChangeSummary;
import io.quorate.proto.internal.v1.Changes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.store.UnreadableRecordException;
import java.util.ArrayList;
import java.util.List;

/** Reads records from the change log. */
public final class ChangeLogReader {
  private static final long SUMMARY_BYTES = 1 << 20;

  private ChangeLogReader() {}

  /**
   * Returns the records starting at {@code counter}, in order, or an empty list if there are none
   * yet. If the first record returned has a higher counter than requested, the records in between
   * were trimmed, possibly after the snapshot was taken.
   *
   * @param byteBudget a soft size limit; reading stops after the record that reaches it
   */
  public static List<ChangeRecord> from(
      StateReader state, long counter, int limit, long byteBudget) {
    return read(state, counter, limit, byteBudget, ChangeLogReader::decode);
  }

  private static List<Change> decode(byte[] stored) throws InvalidProtocolBufferException {
    try {
      return Changes.parseFrom(stored).getChangesList();
    } catch (InvalidProtocolBufferException e) {
      // See Results.isResolve. A resolve changes no data, so no reader needs its result.
      var changes = new ArrayList<Change>();
      for (ByteString change : field(ByteString.copyFrom(stored), Changes.CHANGES_FIELD_NUMBER)) {
        var fields = UnknownFieldSet.newBuilder().mergeFrom(change);
        for (ByteString result : field(change, Change.RESULT_FIELD_NUMBER)) {
          if (Results.isResolve(result)) {
            fields.clearField(Change.RESULT_FIELD_NUMBER);
          }
        }
        changes.add(Change.parseFrom(fields.build().toByteString()));
      }
      return changes;
    }
  }

  private static List<ByteString> field(ByteString message, int number)
      throws InvalidProtocolBufferException {
    return UnknownFieldSet.parseFrom(message).getField(number).getLengthDelimitedList();
  }

  /**
   * Reads change log records like {@link #from}, but decodes only the fields that search indexes
   * need, which are those of {@link ChangeSummary}.
   */
  public static List<ChangeRecord> summaries(StateReader state, long counter, int limit) {
    var parser = DiscardUnknownFieldsParser.wrap(ChangeSummaries.parser());
    Decoder decoder =
        stored ->
            parser.parseFrom(stored).getChangesList().stream()
                .map(ChangeLogReader::expand)
                .toList();
    return read(state, counter, limit, SUMMARY_BYTES, decoder);
  }

  private static Change expand(ChangeSummary summary) {
    if (summary.hasCollection()) {
      return Change.newBuilder().setCollection(summary.getCollection()).build();
    }
    if (!summary.hasDocument()) {
      return Change.getDefaultInstance();
    }
    var document = summary.getDocument();
    var change = Change.newBuilder();
    change
        .getDocumentBuilder()
        .setCollection(document.getCollection())
        .setPreviousVector(document.getPreviousVector())
        .setVector(document.getVector())
        .getDocumentBuilder()
        .setId(document.getDocument().getId());
    return change.build();
  }

  private interface Decoder {
    List<Change> decode(byte[] stored) throws InvalidProtocolBufferException;
  }

  private static List<ChangeRecord> read(
      StateReader state, long counter, int limit, long byteBudget, Decoder decoder) {
    var records = new ArrayList<ChangeRecord>();
    long[] remainingBytes = {byteBudget};
    // Start no earlier than the oldest retained change, because trimmed changes may still be on
    // disk and need not be scanned.
    ChangeLog log = ChangeLog.load(state);
    long start = Math.max(counter, log.first());
    if (limit > 0 && start < log.next()) {
      // The changes of one Raft entry are stored together, keyed by the sequence number of the
      // last change. The first key at or after `start` therefore holds the change numbered
      // `start`.
      state.scan(
          ColumnFamily.CHANGE,
          Keyspace.change(start),
          Keyspace.change(log.next()),
          (key, value) -> {
            state.reserveTransient(value.size());
            List<Change> changes = parse(key, value.bytes(), decoder);
            long first = Keyspace.changeCounter(key) - changes.size() + 1;
            if (!records.isEmpty() && first > records.getLast().counter() + 1) {
              // A gap in the sequence numbers means that SST files with expired changes were
              // deleted during the scan. Discard the records before the gap, so that the result is
              // contiguous.
              records.clear();
              remainingBytes[0] = byteBudget;
            }
            for (int i = (int) Math.max(0, start - first); i < changes.size(); i++) {
              records.add(new ChangeRecord(first + i, changes.get(i)));
              remainingBytes[0] -= heapBytes(changes.get(i));
              if (records.size() >= limit || remainingBytes[0] <= 0) {
                return false;
              }
            }
            return true;
          });
    }
    return records;
  }

  private static long heapBytes(Change change) {
    long values = MetadataValueOrder.count(change.getDocument().getDocument().getMetadata());
    return change.getSerializedSize() + values * DecodedSizeEstimator.OBJECT_BYTES;
  }

  private static List<Change> parse(Bytes key, Bytes stored, Decoder decoder) {
    try {
      return decoder.decode(stored.array());
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableRecordException(
          "change " + Keyspace.changeCounter(key) + " cannot be read: " + e.getMessage());
    }
  }
}
