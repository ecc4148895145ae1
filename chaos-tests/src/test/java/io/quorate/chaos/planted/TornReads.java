package io.quorate.chaos.planted;

import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Answers a read of several keys with the last of them as the read before has found it. */
final class TornReads implements ReadApi {
  private final ReadApi sound;
  private final AtomicReference<@Nullable GetResult> before = new AtomicReference<>();

  TornReads(ReadApi sound) {
    this.sound = sound;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    var reply = sound.read(request, call);
    return request.hasMultiGet() ? reply.thenApply(this::torn) : reply;
  }

  private ReadReply torn(ReadReply reply) {
    var results = reply.getMultiGet().toBuilder();
    int last = results.getResultsCount() - 1;
    var old = before.getAndSet(results.getResults(last));
    return old == null
        ? reply
        : reply.toBuilder().setMultiGet(results.setResults(last, old)).build();
  }

  @Override
  public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call) {
    return sound.scan(request, call);
  }
}
