package io.quorate.server.peer;

import java.io.IOException;

/**
 * A client for downloading checkpoints from other nodes. All methods block.
 *
 * <p>A connection failure is thrown as an {@link IOException} and can be retried. An error from the
 * remote node is thrown as a {@link io.quorate.server.api.RequestException} with code {@code
 * NOT_FOUND} (the checkpoint was deleted, so open a new one), {@code OVERLOADED}, {@code
 * UNAVAILABLE} or {@code REFUSED}.
 */
public interface CheckpointDownloadClient {
  /**
   * Requests a checkpoint (state snapshot) for this node and returns its manifest. To let an
   * interrupted transfer resume, the sender returns the same checkpoint as before if it still has
   * that checkpoint and all later log entries.
   */
  Manifest open(String address, String groupId) throws IOException;

  /** Opens a stream of a checkpoint file, starting at the given offset. */
  ChunkStream read(String address, String checkpointId, String file, long offset)
      throws IOException;

  /**
   * Notifies the sender that it can delete the checkpoint. Failures are ignored, because the sender
   * eventually deletes idle checkpoints anyway.
   */
  void close(String address, String checkpointId);
}
