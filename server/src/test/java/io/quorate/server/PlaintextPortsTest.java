package io.quorate.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.TlsMode;
import io.quorate.server.node.ServerNode;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.security.SecurityLog;
import io.quorate.server.security.TlsNodeFiles;
import io.quorate.tls.CertificateAuthority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Runs nodes with production settings until the failover warm-up is over. Meanwhile, it finds their
 * ports in {@code /proc}, and tries each in plaintext.
 */
@Tag("integration")
class PlaintextPortsTest {
  private static final String HOST = "localhost";
  private static final String TLS_REQUIRED = "this port requires TLS";
  private static final Set<Status.Code> NO_RESPONSE =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.UNKNOWN);
  private static final int GRPC_AND_RAFT_PORTS = 3 + 2;
  private static final int WARM_UP_PORTS = 6;
  private static final String LISTEN_STATE = "0A";

  private final CertificateAuthority ca = TlsNodeFiles.newCa();
  private final Set<Integer> refusedPlaintext = ConcurrentHashMap.newKeySet();
  private final Set<String> servedPlaintext = ConcurrentHashMap.newKeySet();

  @TempDir Path directory;

  @Test
  void membersAndMirrorsThatRequireTlsOpenNoPlaintextPort() throws Exception {
    List<NodeConfig> configs = twoMembersAndAMirror();
    List<Integer> httpPorts =
        configs.stream().map(it -> it.get(NetworkSettings.HTTP_PORT)).toList();
    Set<Integer> skipped = listeningPorts();
    skipped.addAll(httpPorts);
    try (var resources = new CloseableStack()) {
      var logger = (Logger) LoggerFactory.getLogger("io.quorate.server.warmup");
      logger.setLevel(Level.INFO);
      resources.add(() -> logger.setLevel(null));
      var log = resources.add(new SecurityLog(logger.getName()));
      resources.add(
          new BackgroundTask("port-scan", () -> probeAllExcept(skipped))
              .every(Duration.ofMillis(50)));
      start(configs, resources);
      for (int port : httpPorts) {
        assertRefusesHttp(port);
      }
      await().atMost(Duration.ofSeconds(100)).until(() -> !log.containing("warm-up").isEmpty());

      assertEquals(Set.of(), servedPlaintext);
      assertEquals(List.of(), log.containing("failed"));
      assertTrue(
          refusedPlaintext.size() >= GRPC_AND_RAFT_PORTS + WARM_UP_PORTS,
          refusedPlaintext::toString);
    }
  }

  private void probeAllExcept(Set<Integer> skipped) throws IOException {
    for (int port : listeningPorts()) {
      if (!skipped.contains(port) && !refusedPlaintext.contains(port)) {
        Status status = callInPlaintext(port);
        if (String.valueOf(status.getDescription()).contains(TLS_REQUIRED)) {
          refusedPlaintext.add(port);
        } else if (!NO_RESPONSE.contains(status.getCode())) {
          servedPlaintext.add("port " + port + " responded with " + status);
        }
      }
    }
  }

  /** The members' certificates name only their advertised host, and not the loopback address. */
  private List<NodeConfig> twoMembersAndAMirror() throws IOException {
    var n1 = new TlsNodeFiles(directory, "n1", ca);
    var n2 = new TlsNodeFiles(directory, "n2", ca);
    var mirror = new TlsNodeFiles(directory, "m1", ca);
    n1.write(ca.issueNode("n1", List.of(HOST), TlsNodeFiles.EXPIRY), ca.anchors());
    n2.write(ca.issueNode("n2", List.of(HOST), TlsNodeFiles.EXPIRY), ca.anchors());
    mirror.write(ca.issueMirror("m1", List.of(HOST), TlsNodeFiles.EXPIRY), ca.anchors());
    String members = "n1=" + advertised(n1) + ",n2=" + advertised(n2);
    return Stream.of(
            n1.set("members", members),
            n2.set("members", members),
            mirror.set("mirror.upstreams", advertised(n1)))
        .map(node -> node.set("advertise_host", HOST).set("election.warm_up", true))
        // Only a follower on a disk with ample space warms up, so keep the leader and the space
        // stable.
        .map(node -> node.set("preset", "wan").set("disk.min_free_bytes", "16MiB"))
        .map(node -> node.config(TlsMode.REQUIRE))
        .toList();
  }

  private static String advertised(TlsNodeFiles node) {
    return node.address().replace("127.0.0.1", HOST);
  }

  private static void start(List<NodeConfig> configs, CloseableStack resources) throws Exception {
    List<Callable<ServerNode>> starts = new ArrayList<>();
    for (NodeConfig config : configs) {
      ServerNode node = resources.add(ServerNodes.create(config));
      starts.add(
          () -> {
            node.start();
            return node;
          });
    }
    try (var threads = Executors.newCachedThreadPool()) {
      for (var started : threads.invokeAll(starts, 1, TimeUnit.MINUTES)) {
        ServerNode node = started.get();
        await().atMost(Duration.ofMinutes(1)).until(() -> node.notReadyReason().isEmpty());
      }
    }
  }

  private static void assertRefusesHttp(int port) throws Exception {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/livez")).build();
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      String body = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
      assertTrue(body.contains(TLS_REQUIRED), body);
    }
  }

  private static Status callInPlaintext(int port) {
    ManagedChannel channel = Dialer.plaintext().dial("127.0.0.1:" + port);
    try {
      var _ =
          HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(1, TimeUnit.SECONDS)
              .check(HealthCheckRequest.getDefaultInstance());
      return Status.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    } finally {
      channel.shutdownNow();
    }
  }

  /** Returns the TCP ports on which this process listens. */
  private static Set<Integer> listeningPorts() throws IOException {
    Set<String> ownFiles = new HashSet<>();
    try (var descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          ownFiles.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException e) {
          // The descriptor was closed after it had been listed.
        }
      }
    }
    Set<Integer> ports = new HashSet<>();
    for (String name : List.of("tcp", "tcp6")) {
      Path table = Path.of("/proc/self/net", name);
      for (String row : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
        // The columns 1, 3 and 9 are the local address, the state and the inode.
        String[] columns = row.strip().split(" +", -1);
        if (columns[3].equals(LISTEN_STATE) && ownFiles.contains("socket:[" + columns[9] + "]")) {
          ports.add(Integer.parseInt(columns[1].substring(columns[1].indexOf(':') + 1), 16));
        }
      }
    }
    return ports;
  }
}
