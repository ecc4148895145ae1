package io.quorate.server.replication.snapshot;

import java.util.Optional;

/**
 * This node's statistics of snapshot downloads.
 *
 * @param bytesReceived the bytes received of the current or last snapshot, including those already
 *     on disk when it was resumed
 * @param bytesTotal the size of the current or last snapshot, or 0 if there has been none since
 *     startup
 * @param fullSyncs the number of snapshots fully received since startup
 * @param retries the number of failed attempts since startup
 * @param lastError the error of the most recent failed attempt
 */
public record TransferStats(
    long bytesReceived,
    long bytesTotal,
    long fullSyncs,
    long retries,
    Optional<String> lastError) {}
