package io.quorate.server.api;

import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Serves reads at the consistency asked for, from this node's own state, with evidence. Failures
 * are RequestExceptions. Any thread; never blocks.
 */
public interface ReadApi {
  CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call);

  /**
   * Gets that ask for the same consistency (their options are equal but for the time-out): they can
   * be answered from one state. Each has its own outcome, in the order of the requests.
   *
   * @param answering completes the futures, of gets that are answered together in one task
   */
  default List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext call, Executor answering) {
    return gets.stream().map(get -> read(get, call)).toList();
  }

  /** Opens a pinned scan whose pages are pulled one by one; close it. */
  CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call);

  /** A range being read from one pinned state. Not thread-safe. */
  interface PinnedScan extends AutoCloseable {
    /** The next page; its next_page is empty on the last. */
    ScanPage next();

    @Override
    void close();
  }
}
