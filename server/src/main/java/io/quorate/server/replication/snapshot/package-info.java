/**
 * Full sync, which copies a node's state to another node when the log entries that it needs have
 * been purged.
 *
 * <p>{@link io.quorate.server.replication.snapshot.SnapshotFetcher} requests a snapshot through a
 * {@link io.quorate.server.peer.SnapshotDownloadClient}. On the sender, {@link
 * io.quorate.server.replication.snapshot.SnapshotServer} creates the snapshot from hard links,
 * which use no extra space until compaction, and returns its manifest. The fetcher downloads the
 * files one by one into a {@link io.quorate.server.replication.snapshot.StagingDirectory}, and
 * resumes after broken connections and restarts. {@link
 * io.quorate.server.replication.snapshot.SnapshotInstaller} then switches to the new state.
 *
 * <p>Every chunk carries a CRC32C, and every file is verified against the manifest before it gets
 * its final name. File names received from the network cannot refer to paths outside the snapshot
 * directory.
 *
 * <p>A file is never held in memory as a whole. The sender buffers one chunk per stream, and the
 * receiver one chunk plus the transport's flow-control window.
 *
 * <p>One fetch runs at a time, on a dedicated daemon thread. The sender's methods block and must be
 * called on threads that are allowed to block. This package does not depend on gRPC; {@code
 * SnapshotClient} and {@code SnapshotService} adapt it to the network.
 */
@NullMarked
package io.quorate.server.replication.snapshot;

import org.jspecify.annotations.NullMarked;
