package io.quorate.server.grpc;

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

/**
 * A fake write API that completes writes immediately, or leaves them for the test to complete while
 * {@code paused} is set.
 */
final class FakeWrites implements WriteApi {
  record PendingWrite(
      WriteRequest request,
      RequestContext context,
      Executor replyExecutor,
      CompletableFuture<WriteReply> reply) {}

  final List<PendingWrite> pending = new CopyOnWriteArrayList<>();
  private static final WriteValidator VALIDATOR = new WriteValidator(TestGrpcServer.VALUE_BYTES);
  volatile boolean paused;

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    return writes.stream().map(write -> write(write, context, replyExecutor)).toList();
  }

  private CompletableFuture<WriteReply> write(
      WriteRequest request, RequestContext context, Executor replyExecutor) {
    try {
      var _ = VALIDATOR.decode(request);
    } catch (RequestException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (!paused) {
      return CompletableFuture.completedFuture(reply(request));
    }
    PendingWrite write =
        new PendingWrite(request, context, replyExecutor, new CompletableFuture<>());
    pending.add(write);
    return write.reply();
  }

  /**
   * Builds a reply whose version is the request's sequence number, so that tests can match replies
   * to requests.
   */
  static WriteReply reply(WriteRequest request) {
    return WriteReply.newBuilder()
        .setResult(
            OperationResult.newBuilder()
                .setPut(PutResult.newBuilder().setVersion(request.getSequence())))
        .build();
  }
}
