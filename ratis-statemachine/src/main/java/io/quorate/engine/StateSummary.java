package io.quorate.engine;

import io.quorate.cluster.ReplicatedSettings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.document.DocumentQuery;
import io.quorate.document.IndexMaintenance;
import io.quorate.lease.LeaseQuery;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.session.IdempotencyTable;
import io.quorate.session.SessionQuery;
import io.quorate.store.AppliedPosition;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RocksStore;
import org.jspecify.annotations.Nullable;

/**
 * An immutable in-memory summary of the latest state, which is available without reading the store.
 * A new summary is published for every entry.
 */
record StateSummary(
    TermIndex applied,
    long timeMs,
    TermHistory history,
    Hash128 digestRoot,
    Cluster cluster,
    Revisions revisions,
    Changes changes,
    Expiries expiries,
    Documents documents) {

  /**
   * The state of the cluster itself.
   *
   * @param replicas the primary and the in-sync set, or null if the group commits by majority
   * @param nodesIndex a log index after which no entry has changed the node registry
   */
  record Cluster(
      ReplicatedSettings settings,
      @Nullable ReplicaSet replicas,
      AuthPolicy authPolicy,
      long nodesIndex) {}

  /**
   * The revision counter, the last epoch for which it needs no jump, and its value after that jump.
   */
  record Revisions(long last, long epoch, long epochBase) {}

  /** The counters of the oldest retained change and of the next one, and the change log's size. */
  record Changes(long first, long next, long bytes) {}

  /** The cluster times before which nothing of each kind expires, or {@code Long.MAX_VALUE}. */
  record Expiries(long keyMs, long leaseMs, long sessionMs, long idempotencyMs) {
    // An expiration can only move earlier if this entry added one, so the searches for leases and
    // sessions need not start before the previous expiration or the entry's time.
    Expiries after(Batch batch, long nextKeyMs) {
      return new Expiries(
          nextKeyMs,
          batch.hasWrittenPrefix(ColumnFamily.LEASE, Keyspace.LEASE_EXPIRIES)
              ? LeaseQuery.nextExpiryMs(batch, Math.min(leaseMs, batch.timeMs()))
              : leaseMs,
          batch.hasWrittenPrefix(ColumnFamily.SESSION, Keyspace.SESSION_EXPIRIES)
              ? SessionQuery.nextExpiryMs(batch, Math.min(sessionMs, batch.timeMs()))
              : sessionMs,
          batch.hasWritten(ColumnFamily.SESSION, Keyspace.IDEMPOTENCY_TOTALS_KEY)
              ? IdempotencyTable.nextExpiryMs(batch)
              : idempotencyMs);
    }
  }

  /**
   * The state of the document collections.
   *
   * @param hasHadCollections whether a collection has existed since the engine was opened
   * @param hasDropped whether a dropped collection still has records to delete
   * @param hasIndexTasks whether a field index is being built or deleted
   */
  record Documents(boolean hasHadCollections, boolean hasDropped, boolean hasIndexTasks) {
    Documents after(Batch batch) {
      return new Documents(
          hasHadCollections || batch.hasWrittenPrefix(ColumnFamily.DOCUMENT, Keyspace.COLLECTIONS),
          batch.hasWrittenPrefix(ColumnFamily.DOCUMENT, Keyspace.DROPPED)
              ? DocumentQuery.hasDropped(batch)
              : hasDropped,
          batch.hasWrittenPrefix(ColumnFamily.DOCUMENT, Keyspace.INDEX_TASKS)
              ? IndexMaintenance.isPending(batch)
              : hasIndexTasks);
    }
  }

  /** Reads the summary of a store from which the applier has just been loaded. */
  static StateSummary load(RocksStore store, CommandApplier applier) {
    var position = AppliedPosition.read(store.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
    return of(
        position,
        TermHistory.load(store),
        applier,
        new Expiries(
            applier.nextKeyExpiryMs(),
            LeaseQuery.nextExpiryMs(store, 0),
            SessionQuery.nextExpiryMs(store, 0),
            IdempotencyTable.nextExpiryMs(store)),
        new Documents(
            DocumentQuery.hasCollections(store),
            DocumentQuery.hasDropped(store),
            IndexMaintenance.isPending(store)),
        position.applied().index());
  }

  /** Returns the summary after the entry that the applier has just evaluated into the batch. */
  StateSummary after(TermIndex entry, Batch batch, CommandApplier applier) {
    boolean nodesChanged = batch.hasWrittenPrefix(ColumnFamily.CLUSTER, Keyspace.NODES);
    return of(
        new AppliedPosition(entry, batch.timeMs()),
        history.with(entry.term(), entry.index()),
        applier,
        expiries.after(batch, applier.nextKeyExpiryMs()),
        documents.after(batch),
        nodesChanged ? entry.index() : cluster.nodesIndex);
  }

  private static StateSummary of(
      AppliedPosition position,
      TermHistory history,
      CommandApplier applier,
      Expiries expiries,
      Documents documents,
      long nodesIndex) {
    RevisionCounter revisions = applier.revisions();
    return new StateSummary(
        position.applied(),
        position.timeMs(),
        history,
        applier.digestRoot(),
        new Cluster(applier.settings(), applier.replicas(), applier.authPolicy(), nodesIndex),
        new Revisions(revisions.last(), revisions.epoch(), revisions.epochBase()),
        new Changes(applier.changes().first(), applier.changes().next(), applier.changes().bytes()),
        expiries,
        documents);
  }

  /** Returns the summary after an entry that changes nothing but the position. */
  StateSummary advancedTo(TermIndex entry) {
    TermHistory extended = history.with(entry.term(), entry.index());
    return new StateSummary(
        entry, timeMs, extended, digestRoot, cluster, revisions, changes, expiries, documents);
  }
}
