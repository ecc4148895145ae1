package io.quorate.chaos.planted;

import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.Token;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** Answers a put without condition at once, and has it carried out meanwhile. */
record EarlyAcknowledgement(WriteApi sound) implements WriteApi {
  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext call, Executor answering) {
    var real = sound.writeAll(writes, call, answering);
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
    // The version and index are not known yet. The client discards a response without an epoch.
    var early =
        WriteReply.newBuilder()
            .setToken(Token.newBuilder().setEpoch(1))
            .setResult(OperationResult.newBuilder().setPut(PutResult.getDefaultInstance()))
            .build();
    return plain ? CompletableFuture.completedFuture(early) : real;
  }
}
