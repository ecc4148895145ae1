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
import io.quorate.proto.v1.ReadRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Compares a saved set of rolled-back writes with the cluster's current data and change history,
 * and reapplies the writes (design 042). An instance serves one call, on one thread.
 */
final class RollbackReplay {
  /**
   * The maximum number of reapplied writes per progress report. The client sends these reports to
   * the node that stores the rolled-back writes.
   */
  private static final int WRITES_PER_REPORT = 10_000;

  /** A key, or the ID of a document in a collection. */
  private record Name(String collection, ByteString key) {
    static Name of(io.quorate.proto.v1.RolledBackRecord record) {
      return new Name(record.getCollection(), record.getKey());
    }
  }

  /**
   * A rolled-back record together with the result of comparing it to the current data.
   *
   * @param modifyIndex the modify index of the current value, or 0 if there is none
   */
  private record Compared(RolledBackRecord lost, long modifyIndex, ChangeHeader origin) {}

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

  /**
   * Whether part of the change history since the rollback is unavailable, so that conflicting
   * writes may go undetected.
   */
  private boolean hasGap;

  /**
   * The last log index at which the rolled-back history and the cluster's history agree. A value
   * with a higher modify index was written after the rollback.
   */
  private long commonIndex;

  /**
   * Loads a saved set of rolled-back writes. Also loads the other saved sets, because they may
   * contain newer writes to the same keys or documents.
   *
   * @param kv a client view that reads with linearizable consistency
   * @param all the sets of rolled-back writes on all reachable nodes, newest first
   */
  RollbackReplay(KvImpl kv, Rollback rollback, List<RemoteRollbackFiles> all) {
    this.kv = kv;
    this.files = find(rollback, all);
    var own = files.rollback();
    conflicts = new ReplayConflictDetector(own);
    files.records(conflicts::addRecord);
    commonIndex = own.getIndex();
    // A term of 0 means that an older Quorate version wrote the rollback file.
    if (own.getTerm() == 0) {
      files.changes(conflicts::addOperation);
      cursor.setAfterTerm(own.getLastTerm()).setAfterIndex(own.getLastIndex());
    } else {
      cursor.setAfterTerm(own.getTerm()).setAfterIndex(own.getIndex());
      cursor.setFirstChange(own.getFirstChange());
    }
    all.forEach(entry -> tolerateFailure(() -> entry.replayWrites(conflicts::addReplayWrite)));
    for (var other : all) {
      var isNewer = all.indexOf(other) < all.indexOf(files);
      if (!other.rollback().getName().equals(own.getName())) {
        // Also check the other saved sets of rolled-back writes for conflicts, because a later
        // conflicting change may itself have been rolled back.
        tolerateFailure(() -> other.changes(conflicts::observe));
        hasGap |= isNewer && lacksChanges(other.rollback());
      } else if (isNewer) {
        tolerateFailure(
            () ->
                other.records(
                    entry ->
                        inLongerCopy.merge(
                            Name.of(entry), entry.getUncommitted(), Boolean::logicalAnd)));
      }
    }
  }

  private static RemoteRollbackFiles find(Rollback rollback, List<RemoteRollbackFiles> all) {
    return all.stream()
        .filter(entry -> entry.rollback().getName().equals(rollback.name()))
        .filter(entry -> entry.rollback().getNode().equals(rollback.node()))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "node %s is unreachable or no longer has rollback %s"
                        .formatted(rollback.node(), rollback.name())));
  }

  private static boolean lacksChanges(io.quorate.proto.v1.Rollback rollback) {
    return rollback.getTerm() == 0 ? rollback.getIncomplete() : rollback.getFirstChange() == 0;
  }

  private void tolerateFailure(Runnable read) {
    try {
      read.run();
    } catch (QuorateException e) {
      hasGap = true;
    }
  }

  void show(Consumer<RolledBackRecord> consumer) {
    compare(compared -> consumer.accept(compared.lost));
  }

  /**
   * Reapplies the rolled-back writes. Returns the records that were skipped even though they differ
   * from the cluster's current data.
   */
  List<RolledBackRecord> replay(boolean allowUnverified) {
    var skipped = new ArrayList<RolledBackRecord>();
    var writes = new ArrayList<ChangeHeader>();
    compare(
        compared -> {
          var status = compared.lost.status();
          if (status == ReplayStatus.READY
              || (status == ReplayStatus.UNVERIFIED && allowUnverified)) {
            write(compared, writes::add).ifPresent(skipped::add);
          } else if (status != ReplayStatus.NOT_NEEDED) {
            skipped.add(compared.lost);
          }
          if (writes.size() == WRITES_PER_REPORT) {
            files.addReplayWrites(writes);
            writes.clear();
          }
        });
    files.addReplayWrites(writes);
    files.markReplayed();
    return skipped;
  }

  /**
   * Writes one rolled-back key or document back to the cluster, unless the cluster's value has
   * changed since the two were compared. Returns the record if it was not written.
   */
  private Optional<RolledBackRecord> write(Compared compared, Consumer<ChangeHeader> written) {
    var lost = compared.lost;
    var unchanged = modifyIndex(lost).equalTo(compared.modifyIndex);
    try {
      var result = kv.transaction(Transaction.when(unchanged).then(operation(lost)));
      if (!result.succeeded()) {
        return Optional.of(with(lost, ReplayStatus.WRITTEN_SINCE, ""));
      }
      var id = result.write().operationId();
      written.accept(
          compared.origin.toBuilder()
              .setSessionId(id.sessionId())
              .setSequence(id.sequence())
              .build());
      return Optional.empty();
    } catch (InvalidArgumentException
        | TooLargeException
        | NotFoundException
        | PreconditionFailedException
        | IllegalArgumentException rejected) {
      return Optional.of(with(lost, ReplayStatus.FAILED, String.valueOf(rejected.getMessage())));
    }
  }

  static void force(KvImpl kv, RolledBackRecord lost) {
    if (lost.status() == ReplayStatus.SETTLED) {
      throw new IllegalArgumentException(
          "the operation that wrote this record was retried or resolved and cannot be replayed;"
              + " write the value as a new operation if you want it");
    }
    var unused = kv.transaction(Transaction.when().then(operation(lost)));
  }

  private void compare(Consumer<Compared> consumer) {
    files.records(
        record -> {
          var longerIsUncommitted = inLongerCopy.get(Name.of(record));
          if (longerIsUncommitted == null || (longerIsUncommitted && !record.getUncommitted())) {
            consumer.accept(record.getCollection().isEmpty() ? key(record) : document(record));
          }
        });
  }

  private Compared key(io.quorate.proto.v1.RolledBackRecord record) {
    var key = ProtoDecoder.bytes(record.getKey());
    var current = kv.get(key).kv();
    var lost =
        record.hasValue()
            ? Optional.of(ProtoDecoder.bytes(record.getValue()))
            : Optional.<Bytes>empty();
    var status = record.getLeaseId() == 0 ? ReplayStatus.READY : ReplayStatus.LEASED;
    return check(
        record,
        new RolledBackKey(
            key,
            lost,
            current.map(KeyValue::value),
            ProtoDecoder.nonZero(record.getLeaseId()),
            Optional.of(record.getTtlMs()).filter(ms -> ms != 0).map(Duration::ofMillis),
            status,
            ""),
        current.map(KeyValue::modifyIndex).orElse(0L));
  }

  private Compared document(io.quorate.proto.v1.RolledBackRecord record) {
    var name = record.getCollection();
    var id = record.getKey().toStringUtf8();
    var lost =
        record.hasDocument()
            ? Optional.of(DocumentCodec.document(record.getDocument()))
            : Optional.<Document>empty();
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
        new RolledBackDocument(name, id, lost, current, exists, status, ""),
        current.map(Document::modifyIndex).orElse(0L));
  }

  private Compared check(
      io.quorate.proto.v1.RolledBackRecord record, RolledBackRecord lost, long modifyIndex) {
    var status =
        lost.matchesCurrent() ? ReplayStatus.NOT_NEEDED : status(record, lost, modifyIndex);
    return new Compared(with(lost, status, ""), modifyIndex, conflicts.origin(record));
  }

  private ReplayStatus status(
      io.quorate.proto.v1.RolledBackRecord record, RolledBackRecord lost, long modifyIndex) {
    // Read the change log only after the current value has been read, so that it includes the
    // write that produced that value.
    readNewChanges();
    if (conflicts.isSettled(record)) {
      return ReplayStatus.SETTLED;
    }
    if (conflicts.isSuperseded(record) || (hasGap && modifyIndex > commonIndex)) {
      return ReplayStatus.WRITTEN_SINCE;
    }
    if (record.getUncommitted()) {
      return ReplayStatus.UNCOMMITTED;
    }
    return lost.status() == ReplayStatus.READY && (hasGap || conflicts.mayBeSettled(record))
        ? ReplayStatus.UNVERIFIED
        : lost.status();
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
        continue;
      }
      var page = reply.getChanges();
      page.getChangesList().forEach(conflicts::observe);
      hasGap |= page.getTruncated();
      commonIndex = Math.min(commonIndex, page.getCommonIndex());
      cursor.setFrom(page.getNext());
      cursorEpoch = epoch;
      more = page.getMore();
    }
  }

  private static RolledBackRecord with(RolledBackRecord lost, ReplayStatus status, String error) {
    if (lost instanceof RolledBackKey key) {
      return new RolledBackKey(
          key.key(), key.rolledBack(), key.current(), key.leaseId(), key.ttl(), status, error);
    }
    var document = (RolledBackDocument) lost;
    return new RolledBackDocument(
        document.collection(),
        document.id(),
        document.rolledBack(),
        document.current(),
        document.hasCollection(),
        status,
        error);
  }

  private static Compare.OfNumber modifyIndex(RolledBackRecord lost) {
    return lost instanceof RolledBackDocument document
        ? Compare.modifyIndex(document.collection(), document.id())
        : Compare.modifyIndex(((RolledBackKey) lost).key());
  }

  private static Op operation(RolledBackRecord lost) {
    if (lost instanceof RolledBackDocument document) {
      return document
          .rolledBack()
          .<Op>map(found -> Op.upsert(document.collection(), found))
          .orElseGet(() -> Op.deleteDocuments(document.collection(), document.id()));
    }
    var key = (RolledBackKey) lost;
    return key.rolledBack()
        .<Op>map(value -> new Op.Put(key.key(), value, 0, false, key.ttl()))
        .orElseGet(() -> Op.delete(key.key()));
  }
}
