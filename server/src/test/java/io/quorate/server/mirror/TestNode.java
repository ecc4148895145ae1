package io.quorate.server.mirror;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.ServerNodes;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.TlsMode;
import io.quorate.server.node.ServerNode;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.TlsNodeFiles;
import io.quorate.tls.CertificateAuthority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;

/** A member or a mirror in this JVM, which keeps its ports and its directory across restarts. */
final class TestNode implements AutoCloseable {
  final TlsNodeFiles files;

  private TlsMode tls = TlsMode.DISABLED;
  private @Nullable ServerNode node;
  private @Nullable ManagedChannel channel;

  TestNode(Path parent, String name, CertificateAuthority ca) throws IOException {
    files =
        new TlsNodeFiles(parent, name, ca)
            .set("preset", "ci")
            .set("membership.bootstrap_delay", "0s")
            .set("replication.reconnect_delay", "50ms");
  }

  static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofSeconds(30))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }

  @CanIgnoreReturnValue
  TestNode set(String key, Object value) {
    files.set(key, value);
    return this;
  }

  @CanIgnoreReturnValue
  TestNode follow(TestNode... upstreams) {
    return set(
        "mirror.upstreams",
        Stream.of(upstreams).map(TestNode::address).collect(Collectors.joining(",")));
  }

  TestNode requireTls() {
    tls = TlsMode.REQUIRE;
    return set("auth.required", true);
  }

  NodeConfig config() {
    return files.config(tls);
  }

  String address() {
    return files.address();
  }

  @CanIgnoreReturnValue
  TestNode start() throws Exception {
    node = ServerNodes.create(config());
    node.start();
    channel = Dialer.plaintext().dial(address());
    return this;
  }

  @CanIgnoreReturnValue
  TestNode awaitReady() {
    soon().until(node()::notReadyReason, Optional::isEmpty);
    return this;
  }

  /** Waits until the mirror is in a state with a reason that contains the text. */
  @CanIgnoreReturnValue
  MirrorStatus awaitState(String state, String reason) {
    return soon()
        .until(this::mirror, it -> it.getState().equals(state) && it.getReason().contains(reason));
  }

  void awaitUpstream(String name) {
    soon()
        .until(
            this::mirror, it -> it.getState().equals("following") && it.getUpstream().equals(name));
  }

  ServerNode node() {
    return Objects.requireNonNull(node);
  }

  MirrorStatus mirror() {
    return node().status().getMirror();
  }

  ManagedChannel channel() {
    return Objects.requireNonNull(channel);
  }

  ClusterStatus clusterStatus() {
    return ClusterGrpc.newBlockingStub(channel()).status(StatusRequest.getDefaultInstance());
  }

  @CanIgnoreReturnValue
  WriteReply put(String key, String value) {
    var put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    return KvGrpc.newBlockingStub(channel())
        .write(WriteRequest.newBuilder().setOperation(Operation.newBuilder().setPut(put)).build());
  }

  static ReadRequest request(String key, ReadOptions.Builder options) {
    return ReadRequest.newBuilder()
        .setOptions(options)
        .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  ReadReply read(String key, ReadOptions.Builder options) {
    return KvGrpc.newBlockingStub(channel()).read(request(key, options));
  }

  String get(String key, Consistency level) {
    return read(key, at(level)).getGet().getKv().getValue().toStringUtf8();
  }

  static ReadOptions.Builder at(Consistency level) {
    return ReadOptions.newBuilder().setConsistency(level);
  }

  static io.quorate.proto.v1.Error failure(Executable call) {
    return GrpcErrorMapper.fromStatus(assertThrows(StatusRuntimeException.class, call)).error();
  }

  /** Returns the status code and the body of a GET request. */
  String http(String path) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create("http://" + config().httpAddress() + path));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }
  }

  @Override
  public void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
    if (node != null) {
      node.close();
    }
  }
}
