package io.quorate.server.grpc;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Includes the operation in the request hash of an idempotency key. Thread-safe; never blocks.
 *
 * <p>A gRPC client chooses that hash, and permissions are checked for the operation that it sends.
 * Without this class, a user who has lost a permission could obtain the recorded result of an
 * earlier write, including the values that it read, by sending its key with another operation.
 */
record IdempotencyKeyBinder(WriteApi delegate) implements WriteApi {
  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    for (WriteRequest write : writes) {
      if (write.hasIdempotencyKey()) {
        return delegate.writeAll(
            writes.stream().map(IdempotencyKeyBinder::bind).toList(), context, replyExecutor);
      }
    }
    return delegate.writeAll(writes, context, replyExecutor);
  }

  private static WriteRequest bind(WriteRequest write) {
    if (!write.hasIdempotencyKey()) {
      return write;
    }
    ByteString clientHash = write.getIdempotencyKey().getRequestHash();
    byte[] hash =
        Hashing.sha256()
            .newHasher()
            // The input for an HTTP request starts with its method, so it cannot equal this one.
            .putByte((byte) 0)
            .putInt(clientHash.size())
            .putBytes(clientHash.toByteArray())
            .putBytes(write.getOperation().toByteArray())
            .hash()
            .asBytes();
    WriteRequest.Builder bound = write.toBuilder();
    bound.getIdempotencyKeyBuilder().setRequestHash(ByteString.copyFrom(hash));
    return bound.build();
  }
}
