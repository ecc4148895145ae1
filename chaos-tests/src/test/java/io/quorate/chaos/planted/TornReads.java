package io.quorate.chaos.planted;

import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts multi-key reads by replacing the result for the last key with the result from the
 * previous read.
 */
final class TornReads implements ReadApi {
  private final ReadApi delegate;
  private final AtomicReference<@Nullable GetResult> previous = new AtomicReference<>();

  TornReads(ReadApi delegate) {
    this.delegate = delegate;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    var reply = delegate.read(request, context);
    return request.getMultiGet().getKeysCount() > 0 ? reply.thenApply(this::torn) : reply;
  }

  private ReadReply torn(ReadReply reply) {
    var results = reply.getMultiGet().toBuilder();
    int last = results.getResultsCount() - 1;
    var old = previous.getAndSet(results.getResults(last));
    return old == null
        ? reply
        : reply.toBuilder().setMultiGet(results.setResults(last, old)).build();
  }
}
