package io.quorate.server.http.route;

import org.jspecify.annotations.Nullable;

/** The result of a route that responds with server-sent events. */
public interface EventSource extends AutoCloseable {
  /**
   * One server-sent event.
   *
   * @param id the value that a client sends as Last-Event-ID when it reconnects; may be empty
   * @param data a record, which is sent as JSON
   */
  record Event(String name, String id, Object data) {}

  /**
   * Returns the next event, or null if there is none yet. It is called from one thread at a time
   * and may read from disk. An exception is sent to the client and ends the stream.
   */
  @Nullable Event poll();

  /** Sets the listener that runs when an event may be available after {@link #poll} had none. */
  void onAvailable(Runnable listener);

  @Override
  void close();
}
