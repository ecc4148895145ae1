package io.quorate.client;

/** Reports the number of keys in a range. Immutable. */
public interface CountResult {
  /** Returns the number of keys. */
  long count();

  /** Returns the response header, which has the revision at which the keys were counted. */
  ResponseHeader header();
}
