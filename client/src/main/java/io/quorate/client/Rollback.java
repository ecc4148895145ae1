package io.quorate.client;

import java.time.Instant;

/**
 * Describes a set of writes that a node had stored and that the cluster rolled back, after a
 * promotion that accepted data loss. The node keeps the writes so that they can be inspected and
 * replayed. Immutable.
 *
 * @param name the name of the rollback, unique on its node
 * @param node the name of the node that has the rollback
 * @param address the {@code host:port} of that node
 * @param epoch the epoch in which the writes were made
 * @param newEpoch the epoch in which the cluster continued without the writes
 * @param index the last log index at which the node's old log and the cluster's log agree
 * @param written the time at which the node saved the rollback
 * @param operations the number of rolled-back client operations
 * @param keys the number of keys that the operations changed
 * @param documents the number of documents that the operations changed
 * @param collections the number of collections that the operations created or dropped; a replay
 *     does not repeat these changes
 * @param incomplete whether the node had already discarded the oldest of the writes
 * @param replayed whether the rollback has been replayed
 * @param file the path of a file on the node that has one line of JSON for each operation
 */
public record Rollback(
    String name,
    String node,
    String address,
    long epoch,
    long newEpoch,
    long index,
    Instant written,
    long operations,
    long keys,
    long documents,
    long collections,
    boolean incomplete,
    boolean replayed,
    String file) {}
