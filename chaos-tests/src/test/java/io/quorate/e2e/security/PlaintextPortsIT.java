package io.quorate.e2e.security;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.rpc.Dialer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs nodes with production settings until the failover warm-up is over. Meanwhile, it finds their
 * ports in {@code /proc}, and tries each in plaintext.
 */
class PlaintextPortsIT {
  private static final String TLS_REQUIRED = "this port requires TLS";
  private static final Set<Status.Code> NO_RESPONSE =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.UNKNOWN);
  private static final int GRPC_AND_RAFT_PORTS = 3 + 2;
  private static final int WARM_UP_PORTS = 6;
  private static final String LISTEN_STATE = "0A";

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Set<Integer> refusedPlaintext = ConcurrentHashMap.newKeySet();
  private final Set<String> servedPlaintext = ConcurrentHashMap.newKeySet();

  @Test
  void membersAndMirrorsThatRequireTlsOpenNoPlaintextPort() throws Exception {
    Cluster cluster = clusters.create(twoMembersAndAMirror());
    List<Integer> httpPorts =
        Stream.of("n1", "n2", "m1").map(name -> cluster.node(name).port() + 2).toList();
    Set<Integer> skipped = listeningPorts();
    skipped.addAll(httpPorts);
    try (var _ =
        new BackgroundTask("port-scan", () -> probeAllExcept(skipped))
            .every(Duration.ofMillis(50))) {
      cluster.start("n1", "n2", "m1");
      for (int port : httpPorts) {
        assertRefusesHttp(port);
      }
      await().atMost(Duration.ofSeconds(100)).until(() -> isLogged(cluster, "failover warm-up"));

      assertEquals(Set.of(), servedPlaintext);
      assertFalse(isLogged(cluster, "failover warm-up failed"), () -> warmUpMessages(cluster));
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
  private static ClusterBuilder twoMembersAndAMirror() {
    return Cluster.named("plaintext-ports")
        .inProcess()
        .nodes(2)
        .mirror("m1", "n1")
        .tls()
        .site(_ -> new NodePlacement.Location("localhost", PortAllocator.block(), List.of()))
        .set("election.warm_up", "true")
        // Only a follower on a disk with ample space warms up, so keep the leader and the space
        // stable.
        .preset("wan")
        .set("disk.min_free_bytes", "16MiB");
  }

  private static String warmUpMessages(Cluster cluster) {
    return cluster.nodes().stream()
        .flatMap(node -> node.log().lines().stream())
        .filter(line -> line.contains("warm-up"))
        .toList()
        .toString();
  }

  private static boolean isLogged(Cluster cluster, String text) {
    return cluster.nodes().stream().anyMatch(node -> node.log().contains(text));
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
