package io.quorate.server.api;

import io.quorate.proto.v1.KeyValue;
import java.util.concurrent.CompletableFuture;

/**
 * Receives the later records of a large range in key order, so that the reply needs to hold only
 * the first ones. Used by one thread at a time. Its methods may throw {@link RequestException}.
 */
public interface RecordSink {
  /** Returns a future that completes once there is memory for another record. */
  CompletableFuture<?> ready();

  void add(KeyValue record);

  /** Returns the encoded size of the records. */
  long bytes();

  /** Discards the records, because the read starts again. */
  void clear();
}
