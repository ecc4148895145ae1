package io.quorate.server.http;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.DeleteResult;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.LeaseResult;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A fake read and write API backed by an in-memory map. It records requests and can inject
 * failures.
 */
final class FakeKeys implements WriteApi, ReadApi {
  static final long LEASE = 7;

  final Map<ByteString, ByteString> values = new ConcurrentHashMap<>();
  final List<WriteRequest> writes = new CopyOnWriteArrayList<>();
  final List<ReadRequest> reads = new CopyOnWriteArrayList<>();
  final Queue<RequestException> nextFailures = new ConcurrentLinkedQueue<>();
  volatile @Nullable RequestException failure;
  volatile CompletableFuture<Void> pending = CompletableFuture.completedFuture(null);

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> requests, RequestContext context, Executor replyExecutor) {
    writes.addAll(requests);
    RequestException rejection = nextFailures.isEmpty() ? failure : nextFailures.remove();
    return rejection == null
        ? requests.stream()
            .map(request -> pending.thenApply(ignored -> write(request.getOperation())))
            .toList()
        : List.of(CompletableFuture.failedFuture(rejection));
  }

  private WriteReply write(Operation operation) {
    OperationResult.Builder result = OperationResult.newBuilder();
    switch (operation.getKindCase()) {
      case PUT -> {
        if (operation.getPut().getKey().isEmpty()) {
          throw RequestException.invalid("the key is empty");
        }
        values.put(operation.getPut().getKey(), operation.getPut().getValue());
        result.setPut(PutResult.newBuilder().setVersion(1));
      }
      case DELETE ->
          result.setDelete(
              DeleteResult.newBuilder()
                  .setDeleted(values.remove(operation.getDelete().getKey()) != null));
      case LEASE_GRANT -> result.setLease(LeaseResult.newBuilder().setLeaseId(LEASE));
      // This fake stores only keys, so it ignores document operations.
      default -> {}
    }
    return WriteReply.newBuilder()
        .setResult(result)
        .addAcknowledgedBy("n1")
        .addAcknowledgedBy("n2")
        .build();
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    reads.add(request);
    if (!request.hasGet()) {
      var found = DocumentList.newBuilder().addDocuments(Document.newBuilder().setId("k"));
      return CompletableFuture.completedFuture(ReadReply.newBuilder().setDocuments(found).build());
    }
    ByteString key = request.getGet().getKey();
    ByteString value = values.get(key);
    GetResult.Builder result = GetResult.newBuilder().setFound(value != null);
    if (value != null) {
      result.setKv(KeyValue.newBuilder().setKey(key).setValue(value).setVersion(1));
    }
    return CompletableFuture.completedFuture(
        ReadReply.newBuilder()
            .setGet(result)
            .setHeader(ResponseHeader.newBuilder().setNode("n1"))
            .build());
  }
}
