package io.quorate.server.shipping;

import io.quorate.proto.internal.v1.TailResponse;

/** The sending side of the stream to a mirror. Only the stream's own thread calls it. */
public interface TailSink {
  /** Returns whether a message can be sent without queueing behind earlier ones. */
  boolean isReady();

  /** Sends a message without blocking. Does nothing if the mirror has disconnected. */
  void send(TailResponse response);

  /** Ends the stream. */
  void close();
}
