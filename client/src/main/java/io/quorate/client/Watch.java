package io.quorate.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;

/**
 * A running watch whose events the caller pulls. Obtain an instance from {@link WatchBuilder#open}.
 *
 * <p>Only one thread at a time may consume events. Any thread may call {@link #cursor} and {@link
 * #close}, which also wakes a consumer that is waiting.
 */
public interface Watch extends WatchHandle, Iterable<WatchEvent> {
  /**
   * Returns an iterator over the events that have not been delivered yet.
   *
   * <p>Its {@code hasNext} method blocks until an event arrives, and returns false once the watch
   * is closed. It throws the same exceptions as {@link #poll}.
   */
  @Override
  Iterator<WatchEvent> iterator();

  /**
   * Returns the next event, waiting for it if necessary.
   *
   * @param timeout how long to wait; zero does not wait
   * @return the event, or empty if none arrived in time or the watch is closed
   * @throws CancelledException if the thread is interrupted while it waits; the watch stays open
   * @throws QuorateException if the watch has ended with one of the errors listed in {@link
   *     WatchBuilder}, and all earlier events have been delivered
   */
  Optional<WatchEvent> poll(Duration timeout);
}
