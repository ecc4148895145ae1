package io.quorate.chaos.planted;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Injects a bug by modifying each read request before passing it to the server's real read API. */
record ReadBugInjector(ReadApi delegate, UnaryOperator<ReadRequest> change) implements ReadApi {
  static ReadRequest weakened(ReadRequest request) {
    var options = request.getOptions().toBuilder().setConsistency(Consistency.EVENTUAL);
    return request.toBuilder().setOptions(options).build();
  }

  static ReadRequest withoutToken(ReadRequest request) {
    var requested = request.getOptions().getConsistency();
    return requested == Consistency.SESSION || requested == Consistency.AT_LEAST
        ? weakened(request)
        : request;
  }

  static ReadRequest unpinned(ReadRequest request) {
    return request.hasScan()
        ? request.toBuilder().setScan(request.getScan().toBuilder().setSnapshot(false)).build()
        : request;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return delegate.read(change.apply(request), context);
  }
}
