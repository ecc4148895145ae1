package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves several get requests that arrived together and have the same read options. The requests
 * share one consistency check, one snapshot and one response header. An invalid request fails
 * without affecting the others.
 */
final class ReadBatch implements ReadOperation<List<ReadReply.Builder>, List<ReadReply>> {
  /**
   * The number of keys to read from storage at once. The number is small because each value can be
   * up to 1.5 MiB, and values count toward the memory limit only after they have been read.
   */
  private static final int LOOKUP_BATCH_SIZE = 8;

  /**
   * The size of values after which a batch stops reading. The remaining gets fail with {@code
   * OVERLOADED}, and clients retry them. The memory limit alone is not enough, because it always
   * admits the only large request on a node, and the gets of one batch can return 64 MiB.
   */
  private static final int MAX_BATCH_BYTES = 8 << 20;

  private static final int RETRY_AFTER_MS = 10;

  private final RequestMemoryLimiter.Reservation memory;
  private final List<Bytes> keys = new ArrayList<>();

  /**
   * The futures for the replies to the get requests that passed validation, in the same order as
   * {@link #keys}.
   */
  private final List<CompletableFuture<ReadReply>> validFutures = new ArrayList<>();

  private final List<CompletableFuture<ReadReply>> futures = new ArrayList<>();

  ReadBatch(List<ReadRequest> gets, RequestMemoryLimiter.Reservation memory) {
    this.memory = memory;
    for (ReadRequest get : gets) {
      var future = new CompletableFuture<ReadReply>();
      futures.add(future);
      try {
        keys.add(ReadQuery.key(get.getGet().getKey()));
        validFutures.add(future);
      } catch (RequestException e) {
        future.completeExceptionally(e);
      }
    }
  }

  /**
   * Returns whether there is nothing to read, because no request in the batch passed validation.
   */
  boolean isEmpty() {
    return keys.isEmpty();
  }

  /** Returns one future per request, including the invalid requests, in request order. */
  List<CompletableFuture<ReadReply>> futures() {
    return futures;
  }

  @Override
  public boolean isLongRunning() {
    return false;
  }

  @Override
  public boolean isSmall() {
    return keys.size() <= LOOKUP_BATCH_SIZE;
  }

  @Override
  public List<ReadReply.Builder> read(ReadViewHandle handle) {
    var replies = new ArrayList<ReadReply.Builder>(keys.size());
    if (keys.size() == 1) {
      replies.add(reply(handle.view().get(keys.getFirst())));
    } else {
      long bytes = 0;
      for (int from = 0; from < keys.size() && bytes < MAX_BATCH_BYTES; from += LOOKUP_BATCH_SIZE) {
        int to = Math.min(keys.size(), from + LOOKUP_BATCH_SIZE);
        for (Optional<KeyValue> found : handle.view().getAll(keys.subList(from, to))) {
          replies.add(reply(found));
          bytes += found.isPresent() ? found.get().value().size() : 0;
        }
      }
    }
    return replies;
  }

  private ReadReply.Builder reply(Optional<KeyValue> found) {
    return ReadReply.newBuilder().setGet(ReadQuery.result(found, memory));
  }

  @Override
  public List<ReadReply> finish(
      List<ReadReply.Builder> replies, ReadViewHandle handle, ResponseHeader header) {
    var finished = new ArrayList<ReadReply>(replies.size());
    for (ReadReply.Builder reply : replies) {
      finished.add(reply.setHeader(header).build());
    }
    return finished;
  }

  void complete(@Nullable List<ReadReply> replies, @Nullable Throwable failure) {
    List<ReadReply> served = replies == null ? List.of() : replies;
    for (int i = 0; i < served.size(); i++) {
      validFutures.get(i).complete(served.get(i));
    }
    if (served.size() < validFutures.size()) {
      Throwable reason =
          failure != null
              ? failure
              : RequestException.overloaded(
                  RETRY_AFTER_MS, "too many large values were requested at once; retry");
      validFutures
          .subList(served.size(), validFutures.size())
          .forEach(future -> future.completeExceptionally(reason));
    }
  }
}
