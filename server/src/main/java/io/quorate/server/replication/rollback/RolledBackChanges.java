package io.quorate.server.replication.rollback;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.quorate.change.ChangeHeaders;
import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.document.NoSuchCollectionException;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.internal.v1.DocumentChange;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.session.IdempotencyTable;
import io.quorate.session.SessionInfo;
import io.quorate.store.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The effects of rolled-back log entries, read from the change log of a state that has applied
 * them. This includes the effects of transactions, range deletes and lease expiry. Not thread-safe.
 *
 * <p>One range delete can change more records than fit in the heap. The records are therefore
 * divided into parts by their hash, and the change log is read once for each part.
 */
final class RolledBackChanges {
  private static final int PAGE_SIZE = 10_000;

  /** The estimated heap of a changed record, apart from its key. */
  private static final int RECORD_BYTES = 512;

  /**
   * Identifies a record that a rolled-back write changed: either a key, for which {@code
   * collection} is empty, or a document in a collection.
   */
  private record Name(String collection, ByteString key) {}

  /**
   * The last rolled-back change to a key or document, and the ID of the lease that the change
   * attached to the key, if any.
   */
  private record LastChange(ChangeHeader origin, long leaseId) {}

  private final StateView state;
  private final Predicate<TermIndex> mayHaveCommitted;
  private final long from;
  private final long partBytes;
  private final Set<String> collections = new HashSet<>();

  /** The sequence number up to which each session's client no longer retries. */
  private final Map<Long, Long> acknowledged = new HashMap<>();

  private boolean hasAbandonments;
  private long recordBytes;
  private long keys;
  private long documents;

  /**
   * Selects the changes from the sequence number {@code from} on.
   *
   * @param partBytes the heap that the records of one part may need
   */
  RolledBackChanges(
      StateView state, long from, Predicate<TermIndex> mayHaveCommitted, long partBytes) {
    this.state = state;
    this.from = from;
    this.partBytes = partBytes;
    this.mayHaveCommitted = mayHaveCommitted;
  }

  /** Writes the headers of the changes to a file, and fsyncs it. Must be called first. */
  void collect(Path headers) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(headers))) {
      for (Change change : changes()) {
        var header = header(change);
        recorded(change).ifPresent(header::setRecorded);
        header.build().writeDelimitedTo(out);
        hasAbandonments |= !header.getUncommitted() && ChangeHeaders.isAbandonment(change);
        recordBytes += nameOf(change).map(name -> RECORD_BYTES + name.key.size()).orElse(0);
        if (change.hasCollection()) {
          collections.add(change.getCollection().getCollection().getName());
        }
      }
    }
    DurableFiles.sync(headers);
  }

  private Iterable<Change> changes() {
    return () ->
        Iterators.transform(
            Iterators.concat(
                Stream.iterate(
                        state.changes(from, PAGE_SIZE),
                        page -> !page.isEmpty(),
                        page -> state.changes(page.getLast().counter() + 1, PAGE_SIZE))
                    .map(List::iterator)
                    .iterator()),
            ChangeRecord::change);
  }

  private ChangeHeader.Builder header(Change change) {
    boolean committed = mayHaveCommitted.test(new TermIndex(change.getTerm(), change.getIndex()));
    return ChangeHeaders.of(change).toBuilder().setUncommitted(!committed);
  }

  /** Returns the answer that a retry would have received, given a request's last change. */
  private Optional<RecordedRequest> recorded(Change change) {
    RequestId id = change.getRequest();
    if (!change.hasRequest() || !change.getLast() || ChangeHeaders.isAbandonment(change)) {
      return Optional.empty();
    }
    if (id.getSessionId() == 0) {
      return state.read(reader -> IdempotencyTable.recorded(reader, id, change.getIndex()));
    }
    long upTo =
        acknowledged.computeIfAbsent(
            id.getSessionId(),
            session ->
                state.session(session).map(SessionInfo::acknowledged).orElse(Long.MAX_VALUE));
    return id.getSequence() <= upTo
        ? Optional.empty()
        : Optional.of(RecordedRequest.newBuilder().setId(id).setResult(change.getResult()).build());
  }

  private static Optional<Name> nameOf(Change change) {
    if (change.hasDocument()) {
      DocumentChange document = change.getDocument();
      return Optional.of(new Name(document.getCollection(), document.getDocument().getIdBytes()));
    }
    return change.hasPut() || change.hasDelete()
        ? Optional.of(new Name("", keyValue(change).getKey()))
        : Optional.empty();
  }

  private static KeyValue keyValue(Change change) {
    return change.hasPut() ? change.getPut() : change.getDelete();
  }

  private Map<Name, LastChange> lastChanges(long part, long parts) {
    var records = new LinkedHashMap<Name, LastChange>();
    for (Change change : changes()) {
      Supplier<LastChange> last =
          () ->
              new LastChange(header(change).clearTargets().build(), keyValue(change).getLeaseId());
      nameOf(change)
          .filter(name -> Math.floorMod(name.hashCode(), parts) == part)
          .ifPresent(name -> records.put(name, last.get()));
      // Dropping a collection also deletes all of its documents.
      if (change.getCollection().getDropped()) {
        String collection = change.getCollection().getCollection().getName();
        LastChange drop = last.get();
        records.replaceAll((name, earlier) -> name.collection.equals(collection) ? drop : earlier);
      }
    }
    return records;
  }

  /**
   * Returns whether the rolled-back entries had no effect that a client could see. An entry has
   * such an effect if it changed a key or document. It also has one if it canceled a timed-out
   * write because the client asked for that write's outcome.
   */
  boolean isEmpty() {
    return recordBytes == 0 && !hasAbandonments;
  }

  /** Returns the number of keys that {@link #writeRecords} has written. */
  long keys() {
    return keys;
  }

  long documents() {
    return documents;
  }

  long collections() {
    return collections.size();
  }

  /**
   * Writes the last rolled-back value of each key and document to the file, and fsyncs the file.
   */
  void writeRecords(Path file) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      long parts = Math.ceilDiv(recordBytes, partBytes);
      for (long part = 0; part < parts; part++) {
        for (var changed : lastChanges(part, parts).entrySet()) {
          record(changed.getKey(), changed.getValue()).writeDelimitedTo(out);
          if (changed.getKey().collection.isEmpty()) {
            keys++;
          } else {
            documents++;
          }
        }
      }
    }
    DurableFiles.sync(file);
  }

  private RolledBackRecord record(Name name, LastChange last) {
    var record =
        RolledBackRecord.newBuilder()
            .setCollection(name.collection)
            .setKey(name.key)
            .setLeaseId(last.leaseId)
            .setOrigin(last.origin);
    if (name.collection.isEmpty()) {
      state
          .get(Bytes.wrap(name.key.toByteArray()))
          .ifPresent(found ->
              record
                  .setValue(ByteString.copyFrom(found.value().array()))
                  .setTtlMs(found.hasTtl() ? Math.max(1, found.ttlMs()) : 0));
    } else {
      document(name).ifPresent(record::setDocument);
    }
    return record.build();
  }

  private Optional<Document> document(Name name) {
    try {
      return state
          .documents(
              GetDocuments.newBuilder()
                  .setCollection(name.collection)
                  .addIds(name.key.toStringUtf8())
                  .setVectors(true)
                  .build())
          .getDocumentsList()
          .stream()
          .findFirst();
    } catch (NoSuchCollectionException e) {
      return Optional.empty();
    }
  }
}
