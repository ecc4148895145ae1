package io.quorate.server.request.read;

import io.quorate.proto.v1.ResponseHeader;

/**
 * A read that runs in two steps: it reads the data from a snapshot, and then builds the reply.
 * Between the steps, the caller checks that the snapshot still satisfies the requested consistency
 * level. If that check fails, the caller may repeat the first step on a newer snapshot.
 *
 * @param <B> the type of the data that is read from the snapshot
 * @param <T> the type of the reply
 */
interface ReadOperation<B, T> {
  /** Returns whether the read may be too slow to run on the caller's thread. */
  boolean isLongRunning();

  /** Returns whether the read takes microseconds if its records are cached. */
  default boolean isSmall() {
    return false;
  }

  B read(ReadViewHandle handle);

  T finish(B result, ReadViewHandle handle, ResponseHeader header);
}
