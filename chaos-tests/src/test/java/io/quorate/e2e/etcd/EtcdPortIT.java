package io.quorate.e2e.etcd;

import static io.quorate.e2e.etcd.EtcdCluster.assertFails;
import static io.quorate.e2e.etcd.EtcdCluster.isOpen;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.etcd.proto.ClusterGrpc;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.MemberListRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadRequest;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests when the port of etcd's API is open, what it serves, and how it limits its connections. */
@Timeout(180)
class EtcdPortIT {
  private static final RangeRequest LOCAL_GET =
      RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setSerializable(true).build();
  private static final String WATCH = "{'create_request':{'key':'aw=='}}";

  @RegisterExtension final Clusters clusters = new Clusters();
  private final CompletableFuture<Void> snapshotsAllowed = new CompletableFuture<>();

  @Test
  void thePortIsOpenOnlyWhileItsMemberCanServe() throws Exception {
    Cluster cluster =
        clusters.start(
            EtcdCluster.withStableLeader("etcd-port")
                .nodes(3)
                .beforeStart(created ->
                    created.nodes().forEach(node -> node.intercept(new SnapshotGate()))));
    itAnswersAClientThatHasClosedItsSide(cluster.leader());
    itClosesForAFullSync(cluster, cluster.followers().getFirst());
    aStopCompletesTheCallsInFlight(cluster, cluster.followers().getFirst());
    itStaysOpenWithoutAQuorumButDoesNotOpenWithoutOne(cluster);
  }

  private static void itAnswersAClientThatHasClosedItsSide(ClusterNode node) throws Exception {
    var address = HostAndPort.fromString(node.etcd());
    try (var socket = new Socket(address.getHost(), address.getPort())) {
      socket
          .getOutputStream()
          .write("GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      socket.shutdownOutput();
      String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertTrue(response.contains("etcdserver"), response);
    }
  }

  private void itClosesForAFullSync(Cluster cluster, ClusterNode node) throws Exception {
    try (var http = cluster.security().newHttpClient();
        var threads = Executors.newCachedThreadPool()) {
      var request = EtcdCluster.post(cluster, node, "/v3/watch", WATCH).build();
      var watch = http.send(request, BodyHandlers.ofLines()).body();
      var resync =
          threads.submit(() ->
              InProcessCli.run("node", "resync", node.name(), "--endpoints=" + node.address()));
      try {
        String last = watch.toList().getLast();
        assertTrue(last.contains("\"grpc_code\":14"), last);
        await().until(() -> !isOpen(node));
        assertTrue(node.httpGet("/readyz").contains("a full sync is in progress"));
      } finally {
        snapshotsAllowed.complete(null);
      }
      resync.get().expect(0);
    }
    node.awaitReady();
    EtcdStubs.connect(cluster, node).list("k");
  }

  private static void aStopCompletesTheCallsInFlight(Cluster cluster, ClusterNode node)
      throws Exception {
    var kv = KVGrpc.newFutureStub(EtcdCluster.channel(cluster, node));
    kv.range(LOCAL_GET).get();
    var applying = new CompletableFuture<Void>();
    try (var threads = Executors.newCachedThreadPool();
        Closeable _ = () -> applying.complete(null);
        var gateway = new RawHttp(node)) {
      assertTrue(gateway.send("/v3/kv/range", "{'key':'aw=='}").contains(" 200 "));
      node.faults().blockApplyUntil(applying);
      cluster.client().kv().put("k", "v");
      var read = kv.range(LOCAL_GET.toBuilder().setSerializable(false).build());
      gateway.write("/v3/kv/range", "{'key':'aw=='}");
      kv.range(LOCAL_GET).get();
      var stopped = threads.submit(node::terminate);
      await().until(() -> !isOpen(node));
      assertFalse(read.isDone());
      applying.complete(null);

      assertEquals(1, read.get().getKvsCount());
      String response = gateway.read();
      assertTrue(response.contains("Connection: close") && response.contains("dg=="), response);
      assertNull(gateway.input.readLine());
      stopped.get();
    }
    cluster.start(node.name());
    assertTrue(isOpen(node));
  }

  private static void itStaysOpenWithoutAQuorumButDoesNotOpenWithoutOne(Cluster cluster)
      throws Exception {
    ClusterNode node = cluster.node(1);
    try (var connection = new RawHttp(node)) {
      cluster.stop("n2", "n3");
      await().atMost(Cluster.TIMEOUT).until(() -> connection.send("/readyz", "").contains(" 503 "));
      assertPage("503 .*\\[-]linearizable_read failed: .*", node, "/readyz/linearizable_read");
      assertPage("200 .*\nok\n", node, "/readyz?exclude=linearizable_read");
      assertPage("200 .*\n\\[\\+]serializable_read ok\nok\n", node, "/livez?verbose");
      assertPage("503 .*\"health\":\"false\".*", node, "/health");
      assertPage(
          "200 .*\\{\"health\":\"true\",\"reason\":\"\"}", node, "/health?serializable=true");
    }
    assertEquals(1, EtcdStubs.connect(cluster, node).kv().range(LOCAL_GET).getKvsCount());

    cluster.stop("n1");
    node.start();
    node.awaitStarted();
    assertFalse(isOpen(node));
    cluster.start("n2");
    node.awaitReady();
    var members =
        ClusterGrpc.newBlockingStub(EtcdCluster.channel(cluster, node))
            .memberList(MemberListRequest.getDefaultInstance());
    assertEquals(3, members.getMembersCount());
    for (var member : members.getMembersList()) {
      String url = "http://" + cluster.node(member.getName()).etcd();
      assertEquals(List.of(url), member.getClientURLsList());
    }
    cluster.start("n3");
  }

  @Test
  void thePortServesOnlyEtcdsApiWithinTheLimitsOfTheGrpcPort() throws Exception {
    Cluster cluster = clusters.start(EtcdCluster.named("etcd-port-limits").nodes(1));
    ClusterNode node = cluster.node(1);
    var channel = EtcdCluster.channel(cluster, node);
    assertFails(
        Code.UNIMPLEMENTED,
        "Method not found",
        () -> KvGrpc.newBlockingStub(channel).read(ReadRequest.getDefaultInstance()));
    assertFails(
        Code.UNIMPLEMENTED,
        "Method not found",
        () -> KVGrpc.newBlockingStub(node.direct().channel()).range(LOCAL_GET));
    for (String path : List.of("/version", "/v3/kv/range")) {
      assertTrue(node.httpGet(path).startsWith("404"), path);
    }
    for (String path : List.of("/v1/keys/k", "/status", "/console/", "/readyz/other")) {
      assertPage("404 .*", node, path);
    }
    assertPage("200 .*\nquorate_ready.*\nprocess_resident_memory_bytes \\d+\n", node, "/metrics");

    // These messages are larger than all buffers, and the second request is pipelined.
    String value = Base64.getEncoder().encodeToString(new byte[900_000]);
    try (var connection = new RawHttp(node)) {
      connection.write("/v3/kv/put", "{'key':'aw==','value':'" + value + "'}");
      connection.write("/v3/kv/range", "{'key':'aw=='}");
      assertTrue(connection.read().contains(" 200 "));
      assertTrue(connection.read().contains(value));
      assertTrue(connection.send("/version?" + "a".repeat(10_000), "").contains(" 414 "));
    }

    cluster.checkSafetyOnly();
    cluster.stop("n1");
    try (var _ = new ServerSocket(node.port() + 3, 1, InetAddress.getLoopbackAddress())) {
      String failure = String.valueOf(node.startExpectingFailure().getMessage());
      assertTrue(failure.contains("another port with listen.etcd_port"), failure);
    }
    node.start("listen.max_connections_per_client=2");
    node.awaitReady();
    EtcdStubs.connect(cluster, node).list("a");
    try (var watch = new RawHttp(node);
        var third = new RawHttp(node)) {
      watch.write("/v3/watch", WATCH);
      assertEquals("HTTP/1.1 200 OK", watch.input.readLine());
      assertTrue(third.send("/version", "").contains(" 200 "));
      assertTrue(third.send("/v3/kv/range", "{'key':'YQ=='}").contains(" 429 "));
      assertFails(
          Code.RESOURCE_EXHAUSTED,
          "too many requests",
          () -> EtcdStubs.connect(cluster, node).list("a"));
    }
  }

  private static void assertPage(String regex, ClusterNode node, String path) throws IOException {
    try (var connection = new RawHttp(node)) {
      String response = connection.send(path, "");
      assertTrue(response.matches("(?s)HTTP/1.1 " + regex), response);
    }
  }

  /** One HTTP connection, which is never replaced. Single quotes in a body become double quotes. */
  private static final class RawHttp implements AutoCloseable {
    final Socket socket;
    final BufferedReader input;

    RawHttp(ClusterNode node) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), node.port() + 3);
      socket.setSoTimeout((int) Cluster.TIMEOUT.toMillis());
      input = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    }

    void write(String path, String body) throws IOException {
      String request =
          "%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
              .formatted(body.isEmpty() ? "GET" : "POST", path, body.length(), body);
      socket.getOutputStream().write(request.replace('\'', '"').getBytes(UTF_8));
    }

    /** Returns the headers and the body of the next response. */
    String read() throws IOException {
      String head = String.join("\n", input.lines().takeWhile(line -> !line.isEmpty()).toList());
      var response = new StringBuilder(head).append('\n');
      int length = Integer.parseInt(head.replaceFirst("(?s).*Content-Length: (\\d+).*", "$1"));
      for (int i = 0; i < length; i++) {
        response.append((char) input.read());
      }
      return response.toString();
    }

    String send(String path, String body) throws IOException {
      write(path, body);
      return read();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  /** Refuses to serve snapshots, which keeps a full sync retrying. */
  private final class SnapshotGate implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (snapshotsAllowed.isDone()
          || !call.getMethodDescriptor().getFullMethodName().contains(".Snapshots/")) {
        return next.startCall(call, headers);
      }
      call.close(Status.UNAVAILABLE, new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }
}
