package io.quorate.server.api;

import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ReadRequestOrBuilder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Serves reads from this node's local state at the requested consistency level. Every reply
 * includes a response header. Failures are reported as {@link RequestException}. Thread-safe; never
 * blocks.
 */
public interface ReadApi {
  int MAX_USAGE_DEPTH = 16;
  int MAX_USAGE_PREFIXES = 100;

  CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context);

  /** Returns whether a read may visit any number of records, and is therefore worth canceling. */
  static boolean mayTakeLong(ReadRequestOrBuilder read) {
    return read.hasScan()
        || read.getGet().getAtRevision() != 0
        || read.hasGetRange()
        || read.hasTransaction()
        || read.hasUsage()
        || read.hasListLocks()
        || read.hasQueryDocuments()
        || read.hasCountDocuments()
        || read.hasSearchDocuments();
  }

  /**
   * Serves a batch of gets whose options are equal except for the timeout, so that they can be read
   * from one snapshot. Returns one future for each get, in request order.
   *
   * @param replyExecutor the executor that completes the futures; gets that are served together are
   *     completed in one task
   */
  default List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    return gets.stream().map(get -> read(get, context)).toList();
  }
}
