package io.quorate.change;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.quorate.command.Bytes;
import io.quorate.command.DecodedSize;
import io.quorate.command.Values;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.internal.v1.ChangeSummaries;
import io.quorate.proto.internal.v1.ChangeSummary;
import io.quorate.proto.internal.v1.Changes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Reads of the change log. */
public final class ChangeQuery {
  private static final long SUMMARY_BYTES = 1 << 20;

  private ChangeQuery() {}

  /**
   * Records from a counter on, in order. Empty when there is none yet; when the first one is later
   * than asked for, those between have been trimmed, since the state was taken maybe.
   *
   * @param byteBudget stops after the record that reaches it
   */
  public static List<ChangeRecord> from(
      StateReader state, long counter, int limit, long byteBudget) {
    return read(state, counter, limit, byteBudget, Changes.parser(), Changes::getChangesList);
  }

  /** Like {@link #from}, but decodes only the fields of {@link ChangeSummary}. */
  public static List<ChangeRecord> summaries(StateReader state, long counter, int limit) {
    return read(
        state,
        counter,
        limit,
        SUMMARY_BYTES,
        DiscardUnknownFieldsParser.wrap(ChangeSummaries.parser()),
        all -> all.getChangesList().stream().map(ChangeQuery::expand).toList());
  }

  private static Change expand(ChangeSummary summary) {
    if (!summary.hasDocument()) {
      return Change.getDefaultInstance();
    }
    var document = summary.getDocument();
    var change = Change.newBuilder();
    change
        .getDocumentBuilder()
        .setCollection(document.getCollection())
        .setFormerVector(document.getFormerVector())
        .setVector(document.getVector())
        .getDocumentBuilder()
        .setId(document.getDocument().getId());
    return change.build();
  }

  private static <T> List<ChangeRecord> read(
      StateReader state,
      long counter,
      int limit,
      long byteBudget,
      Parser<T> parser,
      Function<T, List<Change>> unpack) {
    var records = new ArrayList<ChangeRecord>();
    long[] left = {byteBudget};
    // Starting below the first kept one would step over everything that was trimmed.
    long start = Math.max(counter, ChangeLog.load(state).first());
    if (limit > 0) {
      // A record's key is the counter of the last change in it, so the first one found holds
      // `start`.
      state.scan(
          ColumnFamily.CHANGE,
          Keyspace.change(start),
          Bytes.EMPTY,
          (key, value) -> {
            state.useBriefly(value.size());
            List<Change> changes = parse(key, value.bytes(), parser, unpack);
            long first = Keyspace.changeCounter(key) - changes.size() + 1;
            if (!records.isEmpty() && first > records.getLast().counter() + 1) {
              // Files of what has been trimmed meanwhile are gone, and not the oldest first.
              records.clear();
              left[0] = byteBudget;
            }
            for (int i = (int) Math.max(0, start - first); i < changes.size(); i++) {
              records.add(new ChangeRecord(first + i, changes.get(i)));
              left[0] -= heapBytes(changes.get(i));
              if (records.size() >= limit || left[0] <= 0) {
                return false;
              }
            }
            return true;
          });
    }
    return records;
  }

  private static long heapBytes(Change change) {
    long values = Values.count(change.getDocument().getDocument().getMetadata());
    return change.getSerializedSize() + values * DecodedSize.OBJECT_BYTES;
  }

  private static <T> List<Change> parse(
      Bytes key, Bytes stored, Parser<T> parser, Function<T, List<Change>> unpack) {
    try {
      return isSingle(stored)
          ? List.of(Change.parseFrom(stored.array()))
          : unpack.apply(parser.parseFrom(stored.array()));
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptStateException(
          "change " + Keyspace.changeCounter(key) + " cannot be read: " + e.getMessage());
    }
  }

  /** One change alone, as format 1 has it: its index, never 0, comes first. */
  private static boolean isSingle(Bytes stored) {
    return !stored.isEmpty() && stored.array()[0] == Change.INDEX_FIELD_NUMBER << 3;
  }
}
