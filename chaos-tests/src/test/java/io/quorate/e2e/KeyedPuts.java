package io.quorate.e2e;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.rpc.NodeChannels;

/** Sends puts with an idempotency key, which the Java client does not use. */
public final class KeyedPuts {
  private KeyedPuts() {}

  /** Puts a key under an equal idempotency key. Returns false if the put was a duplicate. */
  public static boolean isApplied(String leader, String key) {
    var request = WriteRequest.newBuilder();
    request.getIdempotencyKeyBuilder().setKey(key);
    request.getOperationBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8(key));
    try (var channels = new NodeChannels()) {
      return !KvGrpc.newBlockingStub(channels.to(leader)).write(request.build()).getDuplicate();
    }
  }
}
