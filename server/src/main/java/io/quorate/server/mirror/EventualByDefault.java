package io.quorate.server.mirror;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Makes reads without options eventually consistent, on a node that cannot serve the protocol's
 * default of {@code LINEARIZABLE}.
 */
record EventualByDefault(ReadApi reads) implements ReadApi {
  private static final ReadOptions EVENTUAL =
      ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL).build();

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return reads.read(withOptions(request), context);
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    return reads.readAll(
        gets.stream().map(EventualByDefault::withOptions).toList(), context, replyExecutor);
  }

  private static ReadRequest withOptions(ReadRequest request) {
    return request.hasOptions() ? request : request.toBuilder().setOptions(EVENTUAL).build();
  }
}
