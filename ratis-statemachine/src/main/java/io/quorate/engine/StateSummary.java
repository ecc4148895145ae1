package io.quorate.engine;

import io.quorate.cluster.ReplicatedSettings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.store.Hash128;
import org.jspecify.annotations.Nullable;

/**
 * An immutable in-memory summary of the latest state, which is available without reading the store.
 * A new summary is published for every entry.
 *
 * @param replicas the primary and the in-sync set, or null if the group commits by majority
 * @param revision the value of the revision counter
 * @param revisionEpoch the last epoch for which the revision counter needs no jump
 * @param epochBaseRevision the revision after that epoch's jump
 * @param firstChange the counter of the oldest retained change
 * @param nextChange the counter that the next change will get
 * @param nextLeaseExpiryMs the cluster time of the next lease expiration, or {@code Long.MAX_VALUE}
 *     if there is none
 * @param nextKeyExpiryMs a cluster time before which no key expires
 * @param hasHadCollections whether a collection has existed since the engine was opened
 * @param hasDropped whether a dropped collection still has records to delete
 * @param hasIndexTasks whether a field index is being built or deleted
 * @param nodesIndex a log index after which no entry has changed the node registry
 */
record StateSummary(
    TermIndex applied,
    long timeMs,
    TermHistory history,
    ReplicatedSettings settings,
    @Nullable ReplicaSet replicas,
    AuthPolicy authPolicy,
    Hash128 digestRoot,
    long revision,
    long revisionEpoch,
    long epochBaseRevision,
    long firstChange,
    long nextChange,
    long changeBytes,
    long nextKeyExpiryMs,
    long nextLeaseExpiryMs,
    long nextSessionExpiryMs,
    long nextIdempotencyExpiryMs,
    boolean hasHadCollections,
    boolean hasDropped,
    boolean hasIndexTasks,
    long nodesIndex) {

  StateSummary advancedTo(TermIndex position, TermHistory newHistory) {
    return new StateSummary(
        position,
        timeMs,
        newHistory,
        settings,
        replicas,
        authPolicy,
        digestRoot,
        revision,
        revisionEpoch,
        epochBaseRevision,
        firstChange,
        nextChange,
        changeBytes,
        nextKeyExpiryMs,
        nextLeaseExpiryMs,
        nextSessionExpiryMs,
        nextIdempotencyExpiryMs,
        hasHadCollections,
        hasDropped,
        hasIndexTasks,
        nodesIndex);
  }
}
