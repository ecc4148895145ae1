package io.quorate.server.replication.snapshot;

import java.util.Optional;

/**
 * A snapshot of this node's checkpoint download statistics.
 *
 * @param bytesReceived the bytes received of the current or last checkpoint, including those
 *     already on disk when it was resumed
 * @param bytesTotal the size of the current or last checkpoint, or 0 if there has been none since
 *     startup
 * @param fullSyncs the number of checkpoints fully received since startup
 * @param retries the number of failed attempts since startup
 * @param lastError the error of the most recent failed attempt
 */
public record TransferStats(
    long bytesReceived,
    long bytesTotal,
    long fullSyncs,
    long retries,
    Optional<String> lastError) {}
