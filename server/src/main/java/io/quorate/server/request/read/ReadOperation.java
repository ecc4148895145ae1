package io.quorate.server.request.read;

import io.quorate.proto.v1.Evidence;

/**
 * A read in two steps, because its basis is checked between them; both may run again on another
 * view.
 *
 * @param <B> what was read
 * @param <T> the reply
 */
interface ReadOperation<B, T> {
  /** It may take so long that it is kept off the caller's thread. */
  boolean isLong();

  B read(ViewHandle taken);

  T finish(B answer, ViewHandle taken, Evidence evidence);
}
