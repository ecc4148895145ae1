package io.quorate.chaos.planted;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;

/** Serves bounded-staleness reads from local state and falsely reports a staleness of zero. */
record ClaimedFreshness(ReadApi delegate) implements ReadApi {
  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return request.getOptions().getConsistency() == Consistency.BOUNDED
        ? delegate.read(ChangedReads.weakened(request), context).thenApply(ClaimedFreshness::fresh)
        : delegate.read(request, context);
  }

  private static ReadReply fresh(ReadReply reply) {
    var header = reply.getHeader().toBuilder().setStalenessMs(0);
    return reply.toBuilder().setHeader(header).build();
  }

  @Override
  public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext context) {
    return delegate.scan(request, context);
  }
}
