package io.quorate.server.transport.grpc;

import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.request.write.WriteValidator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;

/** Writes that a test answers by hand, or that answer at once. */
final class FakeWrites implements WriteApi {
  record Waiting(
      WriteRequest request,
      RequestContext call,
      Executor answering,
      CompletableFuture<WriteReply> reply) {}

  final List<Waiting> waiting = new CopyOnWriteArrayList<>();
  private static final WriteValidator CHECKS = new WriteValidator(TestGrpcServer.VALUE_BYTES);
  volatile boolean held;

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext call, Executor answering) {
    return writes.stream().map(write -> write(write, call, answering)).toList();
  }

  private CompletableFuture<WriteReply> write(
      WriteRequest request, RequestContext call, Executor answering) {
    try {
      var _ = CHECKS.decode(request);
    } catch (RequestException refused) {
      return CompletableFuture.failedFuture(refused);
    }
    if (!held) {
      return CompletableFuture.completedFuture(reply(request));
    }
    Waiting write = new Waiting(request, call, answering, new CompletableFuture<>());
    waiting.add(write);
    return write.reply();
  }

  /** Says its sequence as the version, so that a reply can be told from others. */
  static WriteReply reply(WriteRequest request) {
    return WriteReply.newBuilder()
        .setResult(
            OperationResult.newBuilder()
                .setPut(PutResult.newBuilder().setVersion(request.getSequence())))
        .build();
  }
}
