package io.quorate.client;

import org.slf4j.LoggerFactory;

/**
 * Receives the events of a watch; see {@link WatchBuilder#listen}. The calls for one watch are made
 * in order and never overlap, but may come from different threads.
 */
@FunctionalInterface
public interface WatchListener {
  /**
   * Handles an event. The next event is not delivered until this method returns. If it throws, the
   * watch ends, and its cursor stays before this event.
   */
  void onEvent(WatchEvent event);

  /**
   * Handles the error that ended the watch. It is called at most once, and not after the watch is
   * closed. The default implementation logs the error.
   *
   * @param error one of the exceptions listed in {@link WatchBuilder}, or what {@link #onEvent}
   *     threw
   */
  default void onError(Throwable error) {
    LoggerFactory.getLogger(WatchListener.class)
        .warn("a watch has failed and delivers no more events", error);
  }
}
