package io.quorate.chaos.planted;

import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** Acknowledges unconditional puts immediately and applies them in the background. */
record EarlyAcknowledgement(WriteApi delegate) implements WriteApi {
  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor responseExecutor) {
    var real = delegate.writeAll(writes, context, responseExecutor);
    return IntStream.range(0, real.size())
        .mapToObj(i -> early(writes.get(i), real.get(i)))
        .toList();
  }

  private static CompletableFuture<WriteReply> early(
      WriteRequest request, CompletableFuture<WriteReply> real) {
    var put = request.getOperation().getPut();
    var plain =
        request.getOperation().hasPut()
            && put.getPrecondition().equals(Precondition.getDefaultInstance())
            && !put.getReturnPrevious();
    // Fake a response, because the key's version and the log index are not known yet. The response
    // must include an epoch number (which identifies a primary's tenure), or the client discards
    // it.
    var early =
        WriteReply.newBuilder()
            .setToken(ConsistencyToken.newBuilder().setEpoch(1))
            .setResult(OperationResult.newBuilder().setPut(PutResult.getDefaultInstance()))
            .build();
    return plain ? CompletableFuture.completedFuture(early) : real;
  }
}
