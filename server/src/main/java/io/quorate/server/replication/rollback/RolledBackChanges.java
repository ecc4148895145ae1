package io.quorate.server.replication.rollback;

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

/**
 * The effects of rolled-back log entries, read from the change log of a state that has applied
 * them. This includes the effects of transactions, range deletes and lease expiry. Not thread-safe.
 */
final class RolledBackChanges {
  private static final int PAGE_SIZE = 10_000;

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
  private final Map<Name, LastChange> records = new LinkedHashMap<>();
  private final Set<String> collections = new HashSet<>();

  /** The sequence number up to which each session's client no longer retries. */
  private final Map<Long, Long> acknowledged = new HashMap<>();

  private boolean hasAbandonments;

  RolledBackChanges(StateView state, Predicate<TermIndex> mayHaveCommitted) {
    this.state = state;
    this.mayHaveCommitted = mayHaveCommitted;
  }

  /**
   * Collects the rolled-back changes from the change log, starting at sequence number {@code from}.
   * Their headers are written to the file {@code headers}.
   */
  void collect(long from, Path headers) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(headers))) {
      List<ChangeRecord> page = state.changes(from, PAGE_SIZE);
      while (!page.isEmpty()) {
        for (ChangeRecord record : page) {
          Change change = record.change();
          boolean committed =
              mayHaveCommitted.test(new TermIndex(change.getTerm(), change.getIndex()));
          var header = ChangeHeaders.of(change).toBuilder().setUncommitted(!committed);
          add(change, header.clone().clearTargets().build());
          recorded(change).ifPresent(header::setRecorded);
          header.build().writeDelimitedTo(out);
          hasAbandonments |= committed && ChangeHeaders.isAbandonment(change);
        }
        page = state.changes(page.getLast().counter() + 1, PAGE_SIZE);
      }
    }
    DurableFiles.sync(headers);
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

  private void add(Change change, ChangeHeader origin) {
    if (change.hasPut() || change.hasDelete()) {
      KeyValue kv = change.hasPut() ? change.getPut() : change.getDelete();
      records.put(new Name("", kv.getKey()), new LastChange(origin, kv.getLeaseId()));
    } else if (change.hasDocument()) {
      DocumentChange document = change.getDocument();
      records.put(
          new Name(document.getCollection(), document.getDocument().getIdBytes()),
          new LastChange(origin, 0));
    } else if (change.hasCollection()) {
      String collection = change.getCollection().getCollection().getName();
      collections.add(collection);
      // Dropping a collection also deletes all of its documents.
      if (change.getCollection().getDropped()) {
        records.replaceAll(
            (name, last) -> name.collection.equals(collection) ? new LastChange(origin, 0) : last);
      }
    }
  }

  /**
   * Returns whether the rolled-back entries had no effect that a client could see. An entry has
   * such an effect if it changed a key or document. It also has one if it canceled a timed-out
   * write because the client asked for that write's outcome.
   */
  boolean isEmpty() {
    return records.isEmpty() && !hasAbandonments;
  }

  long keys() {
    return records.keySet().stream().filter(name -> name.collection.isEmpty()).count();
  }

  long documents() {
    return records.size() - keys();
  }

  long collections() {
    return collections.size();
  }

  /**
   * Writes the last rolled-back value of each key and document to the file, and fsyncs the file.
   */
  void writeRecords(Path file) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      for (var changed : records.entrySet()) {
        record(changed.getKey(), changed.getValue()).writeDelimitedTo(out);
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
