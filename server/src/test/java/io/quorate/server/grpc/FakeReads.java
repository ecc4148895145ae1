package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fake read API. Every key has a value of {@code valueBytes} bytes. Reads do not complete until
 * the test completes the future {@code gate}.
 */
final class FakeReads implements ReadApi {
  final AtomicInteger served = new AtomicInteger();

  /** The number of get requests in each batch that this fake has received, in order of arrival. */
  final List<Integer> batchSizes = new CopyOnWriteArrayList<>();

  volatile RequestContext lastContext = RequestContext.internal(Duration.ZERO);
  volatile int valueBytes = 10;
  volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    lastContext = context;
    served.incrementAndGet();
    KeyValue record =
        KeyValue.newBuilder().setKey(request.getGet().getKey()).setValue(value()).build();
    ReadReply reply =
        ReadReply.newBuilder().setGet(GetResult.newBuilder().setFound(true).setKv(record)).build();
    return gate.thenApply(open -> reply);
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    batchSizes.add(gets.size());
    return ReadApi.super.readAll(gets, context, replyExecutor);
  }

  private ByteString value() {
    return ByteString.copyFrom(new byte[valueBytes]);
  }
}
