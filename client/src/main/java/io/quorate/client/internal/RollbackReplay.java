package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Document;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.KeyValue;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplayStatus;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackDocument;
import io.quorate.client.RolledBackKey;
import io.quorate.client.RolledBackRecord;
import io.quorate.client.TooLargeException;
import io.quorate.client.Transaction;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.RequestId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Compares a saved set of rolled-back writes with the cluster's current data and change history,
 * and reapplies the writes (docs/development/design/primary-replica.md). An instance serves one
 * call, on one thread.
 */
final class RollbackReplay {
  /**
   * The maximum number of reapplied writes per progress report. The client sends these reports to
   * the node that stores the rolled-back writes.
   */
  private static final int WRITES_PER_REPORT = 10_000;

  // The limits on the rolled-back requests that one write takes the place of.
  private static final int MAX_REQUESTS = 256;
  private static final int MAX_REQUEST_BYTES = 256 << 10;

  /** How often a record is checked again if the cluster changes between its check and its write. */
  private static final int MAX_ATTEMPTS = 20;

  private static final String TOO_BUSY =
      "the cluster's data changes too fast to check the record; retry under less load";

  /** A key, or the ID of a document in a collection. */
  private record Name(String collection, ByteString key) {
    static Name of(io.quorate.proto.v1.RolledBackRecord record) {
      return new Name(record.getCollection(), record.getKey());
    }
  }

  /**
   * A rolled-back record together with the result of comparing it to the current data.
   *
   * @param revision the revision of the current value, or 0 if there is none
   */
  private record Compared(RolledBackRecord lost, long revision) {}

  private final KvImpl kv;
  private final RemoteRollbackFiles files;
  private final ReplayConflictDetector conflicts;

  /**
   * The rolled-back records that also appear in another node's longer copy of the same lost log
   * suffix. The map value is true if every such copy marks the record as uncommitted.
   */
  private final Map<Name, Boolean> inLongerCopy = new HashMap<>();

  private final ListChanges.Builder cursor = ListChanges.newBuilder();
  private long cursorEpoch;

  /** The rolled-back requests whose retries the cluster now deduplicates. */
  private final Set<RequestId> deduplicated = new HashSet<>();

  /** The writes of this replay that have not been reported to the rollback's node yet. */
  private final List<ChangeHeader> writes = new ArrayList<>();

  /**
   * Whether part of the change history since the rollback is unavailable, so that conflicting
   * writes may go undetected.
   */
  private boolean hasGap;

  private boolean hasWritten;

  /**
   * The last revision at which the rolled-back history and the cluster's history agree. A value
   * with a higher revision was written after the rollback.
   */
  private final long commonRevision;

  /**
   * Loads a saved set of rolled-back writes. Also loads the other saved sets, because they may
   * contain newer writes to the same keys or documents.
   *
   * @param kv a client view that reads with linearizable consistency
   * @param all the sets of rolled-back writes on all reachable nodes, newest first
   */
  RollbackReplay(KvImpl kv, Rollback rollback, List<RemoteRollbackFiles> all) {
    this(kv, find(rollback, all), all);
  }

  private RollbackReplay(KvImpl kv, RemoteRollbackFiles files, List<RemoteRollbackFiles> all) {
    this.kv = kv;
    this.files = files;
    var own = files.rollback();
    conflicts = new ReplayConflictDetector(files);
    commonRevision = own.getRevision();
    cursor.setAfterTerm(own.getTerm()).setAfterIndex(own.getIndex());
    cursor.setFirstChange(own.getFirstChange());
    all.forEach(entry -> tolerateFailure(() -> entry.replayWrites(conflicts::addReplayWrite)));
    for (var other : all) {
      var isNewer = all.indexOf(other) < all.indexOf(files);
      if (!other.rollback().getName().equals(own.getName())) {
        // Also check the other saved sets of rolled-back writes for conflicts, because a later
        // conflicting change may itself have been rolled back.
        tolerateFailure(() -> other.changes(conflicts::observe));
        hasGap |= isNewer && other.rollback().getFirstChange() == 0;
      } else if (isNewer) {
        tolerateFailure(() ->
            other.records(entry ->
                inLongerCopy.merge(
                    Name.of(entry), entry.getOrigin().getUncommitted(), Boolean::logicalAnd)));
      }
    }
  }

  private static RemoteRollbackFiles find(Rollback rollback, List<RemoteRollbackFiles> all) {
    return all.stream()
        .filter(entry -> entry.rollback().getName().equals(rollback.name()))
        .filter(entry -> entry.rollback().getNode().equals(rollback.node()))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "node %s is unreachable or no longer has rollback %s"
                    .formatted(rollback.node(), rollback.name())));
  }

  private void tolerateFailure(Runnable read) {
    try {
      read.run();
    } catch (QuorateException e) {
      hasGap = true;
    }
  }

  void show(Consumer<RolledBackRecord> consumer) {
    forEachRecord(record -> consumer.accept(compare(record).lost));
  }

  /**
   * Reapplies the rolled-back writes. Returns the records that were skipped even though they differ
   * from the cluster's current data.
   */
  List<RolledBackRecord> replay(boolean allowUnverified, Consumer<RolledBackRecord> onWritten) {
    var skipped = new ArrayList<RolledBackRecord>();
    try {
      forEachRecord(record -> {
        var result = replay(record, allowUnverified);
        if (result.status() == ReplayStatus.READY) {
          onWritten.accept(result);
        } else if (result.status() != ReplayStatus.NOT_NEEDED) {
          skipped.add(result);
        }
        if (writes.size() == WRITES_PER_REPORT) {
          files.addReplayWrites(writes);
          writes.clear();
        }
      });
      files.addReplayWrites(writes);
      files.markReplayed();
    } catch (QuorateException e) {
      throw hasWritten
          ? KvCalls.incomplete("some records had been replayed before the call failed", e)
          : e;
    }
    return skipped;
  }

  /** Replays one record. Returns it with the status READY if it was written. */
  private RolledBackRecord replay(
      io.quorate.proto.v1.RolledBackRecord record, boolean allowUnverified) {
    for (var attempt = 1; ; attempt++) {
      var compared = compare(record);
      var lost = compared.lost;
      if (lost.status() != ReplayStatus.READY
          && !(lost.status() == ReplayStatus.UNVERIFIED && allowUnverified)) {
        return lost;
      }
      try {
        var unchanged = revision(lost).equalTo(compared.revision);
        var written = write(record, Transaction.when(unchanged).then(operation(lost)));
        if (written.isPresent()) {
          hasWritten = true;
          writes.add(record.getOrigin().toBuilder().setRequest(written.get()).build());
          return with(lost, ReplayStatus.READY, "");
        }
      } catch (InvalidArgumentException
          | TooLargeException
          | NotFoundException
          | PreconditionFailedException
          | IllegalArgumentException rejected) {
        return with(lost, ReplayStatus.FAILED, String.valueOf(rejected.getMessage()));
      }
      if (attempt == MAX_ATTEMPTS) {
        return with(lost, ReplayStatus.FAILED, TOO_BUSY);
      }
    }
  }

  /**
   * Runs a transaction in place of the requests that changed a record. If they do not fit into one
   * write, the older ones are sent ahead. Returns the transaction's ID, or empty if the record has
   * to be checked again.
   */
  private Optional<RequestId> write(
      io.quorate.proto.v1.RolledBackRecord record, Transaction transaction) {
    var requests = new ArrayList<RecordedRequest>();
    var bytes = 0;
    for (var request : conflicts.requests(record)) {
      if (deduplicated.contains(request.getId())) {
        continue;
      }
      requests.add(request);
      bytes += request.getSerializedSize();
      if (requests.size() == MAX_REQUESTS || bytes > MAX_REQUEST_BYTES) {
        if (send(io.quorate.proto.v1.Transaction.getDefaultInstance(), requests).isEmpty()) {
          return Optional.empty();
        }
        requests.clear();
        bytes = 0;
      }
    }
    return send(ProtoEncoder.transaction(transaction), requests);
  }

  private Optional<RequestId> send(
      io.quorate.proto.v1.Transaction transaction, List<RecordedRequest> requests) {
    var operation = Operation.newBuilder().setTransaction(transaction);
    if (!requests.isEmpty()) {
      operation
          .getTransactionBuilder()
          .getReplayBuilder()
          .setEpoch(cursorEpoch)
          .setNextChange(cursor.getFrom())
          .addAllRequests(requests);
    }
    var request = operation.build();
    var written =
        kv.context()
            .block(
                kv.callOptions().timeout(),
                request.getSerializedSize(),
                scope -> kv.kv().write(kv.callOptions(), request, scope));
    if (!written.reply().getResult().getTransaction().getSucceeded()) {
      return Optional.empty();
    }
    requests.forEach(each -> deduplicated.add(each.getId()));
    var id = written.info().operationId();
    return Optional.of(
        RequestId.newBuilder().setSessionId(id.sessionId()).setSequence(id.sequence()).build());
  }

  /** Writes a record whatever its status is, unless it is settled or had a lease. */
  static void force(KvImpl kv, RolledBackRecord lost, List<RemoteRollbackFiles> all) {
    for (var files : all) {
      var found = new ArrayList<io.quorate.proto.v1.RolledBackRecord>();
      files.records(record -> {
        if (describes(record, lost)) {
          found.add(record);
        }
      });
      if (!found.isEmpty()) {
        new RollbackReplay(kv, files, all).force(found.get(0), lost);
        return;
      }
    }
    throw new IllegalArgumentException("no reachable node has a rollback with this record");
  }

  private static boolean describes(
      io.quorate.proto.v1.RolledBackRecord record, RolledBackRecord lost) {
    if (lost instanceof RolledBackDocument document) {
      return Name.of(record)
              .equals(new Name(document.collection(), ByteString.copyFromUtf8(document.id())))
          && lostDocument(record).equals(document.rolledBack());
    }
    var key = (RolledBackKey) lost;
    return record.getCollection().isEmpty()
        && ProtoDecoder.bytes(record.getKey()).equals(key.key())
        && lostValue(record).equals(key.rolledBack());
  }

  private void force(io.quorate.proto.v1.RolledBackRecord record, RolledBackRecord lost) {
    if (record.hasValue() && record.getLeaseId() != 0) {
      throw new IllegalArgumentException(
          "this key had a lease and cannot be replayed, because it would never expire;"
              + " let its owner write it again");
    }
    for (var attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      readNewChanges();
      if (lost.status() == ReplayStatus.SETTLED || conflicts.isSettled(record)) {
        throw new IllegalArgumentException(
            "the operation that wrote this record was retried or resolved and cannot be replayed;"
                + " write the value as a new operation if you want it");
      }
      if (write(record, Transaction.when().then(operation(lost))).isPresent()) {
        return;
      }
    }
    throw new IllegalArgumentException(TOO_BUSY);
  }

  /** Visits the records for which no other node has saved a newer value. */
  private void forEachRecord(Consumer<io.quorate.proto.v1.RolledBackRecord> consumer) {
    files.records(record -> {
      var longerIsUncommitted = inLongerCopy.get(Name.of(record));
      if (longerIsUncommitted == null
          || (longerIsUncommitted && !record.getOrigin().getUncommitted())) {
        consumer.accept(record);
      }
    });
  }

  private Compared compare(io.quorate.proto.v1.RolledBackRecord record) {
    return record.getCollection().isEmpty() ? key(record) : document(record);
  }

  private static Optional<Bytes> lostValue(io.quorate.proto.v1.RolledBackRecord record) {
    return record.hasValue()
        ? Optional.of(ProtoDecoder.bytes(record.getValue()))
        : Optional.empty();
  }

  private static Optional<Document> lostDocument(io.quorate.proto.v1.RolledBackRecord record) {
    return record.hasDocument()
        ? Optional.of(DocumentCodec.document(record.getDocument()))
        : Optional.empty();
  }

  private Compared key(io.quorate.proto.v1.RolledBackRecord record) {
    var key = ProtoDecoder.bytes(record.getKey());
    var current = kv.get(key).kv();
    var status = record.getLeaseId() == 0 ? ReplayStatus.READY : ReplayStatus.LEASED;
    return check(
        record,
        new AdminResults.RolledBackKey(
            key,
            lostValue(record),
            current.map(KeyValue::value),
            ProtoDecoder.nonZero(record.getLeaseId()),
            Optional.of(record.getTtlMs()).filter(ms -> ms != 0).map(Duration::ofMillis),
            status,
            ""),
        current.map(KeyValue::revision).orElse(0L),
        record.getTtlMs() != 0
            || current.filter(it -> it.ttl().isPresent() || it.leaseId().isPresent()).isPresent());
  }

  private Compared document(io.quorate.proto.v1.RolledBackRecord record) {
    var name = record.getCollection();
    var id = record.getKey().toStringUtf8();
    var exists = true;
    var current = Optional.<Document>empty();
    try {
      current =
          new CollectionImpl(kv.context(), new DocumentCalls(kv.kv(), name), kv.callOptions())
              .get(id);
    } catch (NotFoundException e) {
      exists = false;
    }
    var status = exists ? ReplayStatus.READY : ReplayStatus.NO_COLLECTION;
    return check(
        record,
        new AdminResults.RolledBackDocument(
            name, id, lostDocument(record), current, exists, status, ""),
        current.map(Document::revision).orElse(0L),
        /* expires= */ false);
  }

  /**
   * Determines a record's status.
   *
   * @param expires whether the lost or the current value has a limited lifetime, in which case a
   *     write is needed even if the values are equal
   */
  private Compared check(
      io.quorate.proto.v1.RolledBackRecord record,
      RolledBackRecord lost,
      long revision,
      boolean expires) {
    var isEqual = lost.matchesCurrent();
    var status = isEqual && !expires ? ReplayStatus.NOT_NEEDED : status(record, lost, revision);
    if (isEqual && (status != ReplayStatus.READY || conflicts.wasReplayed(record))) {
      status = ReplayStatus.NOT_NEEDED;
    }
    return new Compared(with(lost, status, ""), revision);
  }

  private ReplayStatus status(
      io.quorate.proto.v1.RolledBackRecord record, RolledBackRecord lost, long revision) {
    // Read the change log only after the current value has been read, so that it includes the
    // write that produced that value.
    readNewChanges();
    if (conflicts.isSettled(record)) {
      return ReplayStatus.SETTLED;
    }
    if (conflicts.isSuperseded(record) || (hasGap && revision > commonRevision)) {
      return ReplayStatus.SUPERSEDED;
    }
    if (record.getOrigin().getUncommitted()) {
      return ReplayStatus.UNCOMMITTED;
    }
    return lost.status() == ReplayStatus.READY && hasGap ? ReplayStatus.UNVERIFIED : lost.status();
  }

  private void readNewChanges() {
    var more = true;
    while (more) {
      var request = ReadRequest.newBuilder().setListChanges(cursor);
      var reply =
          kv.context()
              .block(
                  kv.callOptions().timeout(),
                  0,
                  scope -> kv.kv().read(kv.callOptions(), request, scope));
      var epoch = ProtoDecoder.header(reply.getHeader()).epoch();
      if (cursor.getFrom() != 0 && epoch != cursorEpoch) {
        // The cluster has entered a new epoch (after a promotion or a restore), which may reuse
        // the sequence numbers of the change log. Read the change log again from the beginning.
        cursor.setFrom(0);
        deduplicated.clear();
        continue;
      }
      var page = reply.getChanges();
      page.getChangesList().forEach(conflicts::observe);
      hasGap |= page.getTruncated();
      cursor.setFrom(page.getNext());
      cursorEpoch = epoch;
      more = page.getMore();
    }
  }

  private static RolledBackRecord with(RolledBackRecord lost, ReplayStatus status, String error) {
    if (lost instanceof RolledBackKey key) {
      return new AdminResults.RolledBackKey(
          key.key(), key.rolledBack(), key.current(), key.leaseId(), key.ttl(), status, error);
    }
    var document = (RolledBackDocument) lost;
    return new AdminResults.RolledBackDocument(
        document.collection(),
        document.id(),
        document.rolledBack(),
        document.current(),
        document.hasCollection(),
        status,
        error);
  }

  private static Compare.OfNumber revision(RolledBackRecord lost) {
    return lost instanceof RolledBackDocument document
        ? Compare.revision(document.collection(), document.id())
        : Compare.revision(((RolledBackKey) lost).key());
  }

  private static Op operation(RolledBackRecord lost) {
    if (lost instanceof RolledBackDocument document) {
      return document
          .rolledBack()
          .map(found -> Op.upsert(document.collection(), found))
          .orElseGet(() -> Op.deleteDocuments(document.collection(), document.id()));
    }
    var key = (RolledBackKey) lost;
    var options = key.ttl().map(PutOptions.defaults()::withTtl).orElse(PutOptions.defaults());
    return key.rolledBack()
        .map(value -> Op.put(key.key(), value, options))
        .orElseGet(() -> Op.delete(key.key()));
  }
}
