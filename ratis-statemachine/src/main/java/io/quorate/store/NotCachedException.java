package io.quorate.store;

/** Thrown when a read that must not block needs the database. The caller should use a snapshot. */
public final class NotCachedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  NotCachedException() {
    super("the record is not in the cache", null, false, /* writableStackTrace= */ false);
  }
}
