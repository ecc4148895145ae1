package io.quorate.server.peer;

import java.io.IOException;

/**
 * A client for downloading snapshots from other nodes. All methods block.
 *
 * <p>A connection failure is thrown as an {@link IOException} and can be retried. An error from the
 * remote node is thrown as a {@link io.quorate.server.api.RequestException} with code {@code
 * NOT_FOUND} (the snapshot was deleted, so open a new one), {@code OVERLOADED}, {@code UNAVAILABLE}
 * or {@code REFUSED}.
 */
public interface SnapshotDownloadClient {
  /**
   * Requests a snapshot for this node and returns its manifest. To let an interrupted transfer
   * resume, the sender returns the same snapshot as before if it still has that snapshot and all
   * later log entries.
   */
  Manifest open(String address, String groupId) throws IOException;

  /** Opens a stream of a snapshot file, starting at the given offset. */
  ChunkStream read(String address, String snapshotId, String file, long offset) throws IOException;

  /**
   * Notifies the sender that it can delete the snapshot. Failures are ignored, because the sender
   * eventually deletes idle snapshots anyway.
   */
  void close(String address, String snapshotId);
}
