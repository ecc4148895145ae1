package io.quorate.chaos.cluster;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.quorate.client.Bytes;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Sends gRPC requests to exactly one node, unlike the regular client, which routes requests to any
 * node that can serve them. Every method throws {@link io.grpc.StatusRuntimeException} on failure.
 * Thread-safe.
 */
public final class SingleNodeClient implements AutoCloseable {
  private final ManagedChannel channel;

  /**
   * The result of a read: the value, if the key exists, and the response header, which reports how
   * up to date the value is.
   */
  public record ReadResult(Optional<String> value, ResponseHeader header) {}

  SingleNodeClient(String address, ChannelCredentials credentials) {
    channel = Grpc.newChannelBuilder(address, credentials).build();
  }

  /** Returns the channel, for other gRPC stubs. */
  public ManagedChannel channel() {
    return channel;
  }

  public ReadResult get(String key, Consistency consistency, Duration timeout) {
    return get(key, options(consistency, timeout), timeout);
  }

  /** Reads a key with bounded staleness. */
  public ReadResult get(String key, Duration maxStaleness, Duration timeout) {
    var options = options(Consistency.BOUNDED, timeout).toBuilder();
    return get(key, options.setMaxStalenessMs((int) maxStaleness.toMillis()).build(), timeout);
  }

  /** Returns the node's own status. */
  public NodeStatus status(Duration timeout) {
    return ClusterGrpc.newBlockingStub(channel)
        .withDeadlineAfter(timeout)
        .localStatus(LocalStatusRequest.getDefaultInstance());
  }

  private ReadResult get(String key, ReadOptions options, Duration timeout) {
    var reply =
        stub(timeout)
            .read(
                ReadRequest.newBuilder()
                    .setOptions(options)
                    .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                    .build());
    var get = reply.getGet();
    return new ReadResult(
        get.getFound() ? Optional.of(get.getKv().getValue().toStringUtf8()) : Optional.empty(),
        reply.getHeader());
  }

  /**
   * Writes a key without a client session, so retries are not deduplicated. The write may be
   * applied even if the call fails.
   */
  public WriteReply put(String key, String value, Duration timeout) {
    return stub(timeout)
        .write(
            WriteRequest.newBuilder()
                .setOperation(
                    Operation.newBuilder()
                        .setPut(
                            Put.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value))))
                .setTimeoutMs((int) timeout.toMillis())
                .build());
  }

  /**
   * Passes every key-value pair under {@code prefix} in this node's local state to the consumer.
   */
  public void scan(String prefix, Duration timeout, BiConsumer<String, String> consumer) {
    var start = Bytes.utf8(prefix);
    var request = ReadRequest.newBuilder().setOptions(options(Consistency.EVENTUAL, timeout));
    var scan =
        request
            .getScanBuilder()
            .setStart(ByteString.copyFrom(start.toByteArray()))
            .setEnd(ByteString.copyFrom(start.prefixEnd().toByteArray()))
            .setSnapshot(true);
    var stub = stub(timeout);
    do {
      var page = stub.read(request.build()).getScan();
      page.getKvsList()
          .forEach(kv -> consumer.accept(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()));
      scan.setPage(page.getNextPage());
    } while (!scan.getPage().isEmpty());
  }

  private static ReadOptions options(Consistency consistency, Duration timeout) {
    return ReadOptions.newBuilder()
        .setConsistency(consistency)
        .setTimeoutMs((int) timeout.toMillis())
        .build();
  }

  private KvGrpc.KvBlockingStub stub(Duration timeout) {
    // Do not use wait-for-ready, so that a call to a node that is down fails immediately.
    return KvGrpc.newBlockingStub(channel)
        .withDeadlineAfter(timeout.toMillis() + 500, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
