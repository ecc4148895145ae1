package io.quorate.server.request.read;

import io.quorate.proto.v1.ResponseHeader;

/**
 * A read that is split into two steps, so that its {@link ReadCondition} can be rechecked between
 * them. The read may be retried on another view.
 *
 * @param <B> the type of the data that is read from the view
 * @param <T> the type of the reply
 */
interface ReadOperation<B, T> {
  /** Returns whether the read may be too slow to run on the caller's thread. */
  boolean isLongRunning();

  B read(ViewHandle handle);

  T finish(B result, ViewHandle handle, ResponseHeader header);
}
