package io.quorate.chaos.planted;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;

/** Answers a bounded read from whatever the node has, and claims that there is nothing newer. */
record ClaimedFreshness(ReadApi sound) implements ReadApi {
  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    return request.getOptions().getConsistency() == Consistency.BOUNDED
        ? sound.read(ChangedReads.weakened(request), call).thenApply(ClaimedFreshness::fresh)
        : sound.read(request, call);
  }

  private static ReadReply fresh(ReadReply reply) {
    var evidence = reply.getEvidence().toBuilder().setStalenessMs(0);
    return reply.toBuilder().setEvidence(evidence).build();
  }

  @Override
  public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call) {
    return sound.scan(request, call);
  }
}
