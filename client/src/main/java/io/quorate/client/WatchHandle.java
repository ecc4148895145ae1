package io.quorate.client;

/** Controls a running watch. Closing the client also closes its watches. Thread-safe. */
public interface WatchHandle extends AutoCloseable {
  /**
   * Returns the position after the last event that was delivered, for {@link
   * WatchBuilder#resumeAfter}. An event counts as delivered once {@link Watch} has returned it, or
   * the listener has returned from it. The position also advances while a consumer waits for
   * events, so that it does not expire.
   *
   * @return the opaque, URL-safe cursor, which remains available after the watch has ended
   */
  String cursor();

  /**
   * Stops the watch and discards undelivered events. Does not wait for a callback that is in
   * progress. Has no effect if the watch has already ended.
   */
  @Override
  void close();
}
