package io.quorate.server.request.read;

import io.quorate.proto.v1.ResponseHeader;

/**
 * A read in two steps: reading the data from a snapshot, and building the reply. Its consistency
 * condition ({@link ReadCondition}) is rechecked between the steps, and the read may be retried on
 * another snapshot.
 *
 * @param <B> the type of the data that is read from the snapshot
 * @param <T> the type of the reply
 */
interface ReadOperation<B, T> {
  /** Returns whether the read may be too slow to run on the caller's thread. */
  boolean isLongRunning();

  B read(ViewHandle handle);

  T finish(B result, ViewHandle handle, ResponseHeader header);
}
