package io.quorate.engine;

import io.quorate.cluster.Settings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.store.Hash128;
import org.jspecify.annotations.Nullable;

/**
 * What is known of the latest state without reading it. Immutable: a new one is published with
 * every entry.
 *
 * @param replicas null = the group decides by majority
 * @param firstChange counter of the oldest change kept
 * @param nextChange counter that the next change will have
 * @param nextLeaseExpiryMs when the first lease is due; {@code Long.MAX_VALUE} = never
 * @param hasDropped collections were dropped, and some of their documents are still there
 * @param nodesIndex entry since which the registered nodes are as they are, or a later one
 */
record StateSummary(
    TermIndex applied,
    long timeMs,
    TermHistory history,
    Settings settings,
    @Nullable ReplicaSet replicas,
    Hash128 digestRoot,
    long firstChange,
    long nextChange,
    long changeBytes,
    long nextLeaseExpiryMs,
    long nextSessionExpiryMs,
    boolean hasDropped,
    long nodesIndex) {

  StateSummary advancedTo(TermIndex position, TermHistory newHistory) {
    return new StateSummary(
        position,
        timeMs,
        newHistory,
        settings,
        replicas,
        digestRoot,
        firstChange,
        nextChange,
        changeBytes,
        nextLeaseExpiryMs,
        nextSessionExpiryMs,
        hasDropped,
        nodesIndex);
  }
}
