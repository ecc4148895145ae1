package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.NodeStatus;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.ratis.workaround.RaftRecipientInterceptor;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code quorate leader elect} and its drill. */
class LeaderIsolationIT {
  private static final Duration SHORT = Duration.ofMillis(200);

  @RegisterExtension final Clusters clusters = new Clusters();

  private record RaftRequest(String sender, long nanos) {
    static RaftRequest of(Object message) {
      var sender = RaftRecipientInterceptor.header(message).getRequestorId();
      return new RaftRequest(sender.toStringUtf8(), System.nanoTime());
    }
  }

  /** Returns a cluster whose default isolation lasts 5 seconds. */
  private static ClusterBuilder cluster(String name) {
    return Cluster.named(name)
        .inProcess()
        .set("raft.heartbeat_interval", "100ms")
        .set("raft.election_timeout_min", "600ms")
        .set("raft.election_timeout_max", "1s");
  }

  @Test
  void theOthersDetectTheFailureAndTheOldLeaderReturnsAsAFollower() throws Exception {
    Queue<RaftRequest> requests = new ConcurrentLinkedQueue<>();
    var cluster =
        clusters.start(
            cluster("isolate")
                // With this preset, a deposed leader would campaign within the 5 seconds.
                .preset("lan")
                .beforeStart(RaftFilter.accepting(it -> requests.add(RaftRequest.of(it)))));
    var old = cluster.leader();
    var follower = cluster.followers().getFirst();
    var admin = cluster.client().admin();
    var request = IsolateLeaderRequest.newBuilder().setTerm(old.status().raft().term()).build();

    try (var load = BackgroundWriters.start(cluster.client(), 2).paced()) {
      load.awaitAcknowledged(20);
      var start = System.nanoTime();
      var reply = stub(follower).isolateLeader(request);
      var end = start + Duration.ofMillis(reply.getDurationMs()).toNanos();
      assertEquals(old.name(), reply.getNode());
      cluster.awaitOtherLeader(old);
      var elected = System.nanoTime();
      var term = cluster.leader().status().raft().term();
      load.awaitAcknowledged(20);

      await().until(() -> admin.elections(1).getFirst().reported());
      assertTrue(System.nanoTime() - end > 0, "the isolated node reached the new leader");
      assertFalse(
          requests.stream()
              .filter(it -> it.nanos() - elected > 0 && it.nanos() - end < 0)
              .anyMatch(it -> it.sender().equals(old.id().orElseThrow())),
          "the isolated node sent a Raft request");
      load.awaitAcknowledged(20);
      load.stop();
      load.verify(cluster);
      var election = admin.elections(1).getFirst();
      assertEquals(term, election.term());
      assertEquals("elect", election.trigger());
      var cause =
          old.name()
              + " was isolated from its peers for 5000 ms to cause an election, requested by ";
      assertTrue(election.cause().matches(cause + "grpc-java\\S* at [0-9.]+"), election::cause);
      assertTrue(election.timing().detected().orElseThrow().toMillis() >= 600, election::toString);
    }
    assertFails("the request is for the leader of", () -> stub(follower).isolateLeader(request));
    assertTrue(Files.readString(follower.data().resolve("audit.log")).contains("IsolateLeader"));
  }

  @Test
  void anIsolatedNodeServesOnlyStaleReadsAndCanBeStopped(@TempDir Path directory) {
    var cluster = clusters.start(cluster("isolate-cli"));
    var old = cluster.leader();
    var admin = cluster.client().admin();
    cluster.client().kv().put("key", "old");
    old.direct().get("key", Consistency.LEASE, Cluster.TIMEOUT);
    var result =
        new CliRunner(directory)
            .run("--endpoints", old.address(), "leader", "elect", "--for", "1m")
            .expect(0);
    var leader = cluster.leader();
    var cost =
        Pattern.compile(leader.name() + " won the election .* unavailable for (\\d+) ms")
            .matcher(result.out());
    assertTrue(cost.find(), result::toString);
    // The isolated node's own history lacks the election.
    var history = quorate(old, "leader history -o json").expect(0).json().at("/elections/0");
    assertEquals("elect", history.get("trigger").asText(), history::toString);
    assertEquals(cost.group(1), history.get("unavailable_ms").asText(), history::toString);
    var status = quorate(old, "status").expect(0).out();
    var notes = status.substring(status.lastIndexOf("\n\n")).strip();
    assertTrue(notes.startsWith(old.name() + ": isolated by `quorate leader elect`"), status);
    assertFalse(notes.contains("cannot reach"), status);
    cluster.client().kv().put("key", "new");

    assertEquals(NodeStatus.State.ISOLATED, old.status().state());
    assertEquals(
        Optional.of("old"), old.direct().get("key", Consistency.EVENTUAL, Cluster.TIMEOUT).value());
    for (var level : List.of(Consistency.LINEARIZABLE, Consistency.LEASE)) {
      assertThrows(StatusRuntimeException.class, () -> old.direct().get("key", level, SHORT));
    }
    for (var node : cluster.nodes()) {
      assertFails(
          old.name() + " is isolated",
          () -> stub(node).isolateLeader(IsolateLeaderRequest.getDefaultInstance()));
    }
    assertRefused(old.name() + " is isolated", () -> admin.forceRemoveNode(old.name()));
    assertEquals(2, reachableFrom(leader));
    assertEquals(1, reachableFrom(old));
    assertTimeout(Duration.ofSeconds(20), old::terminate);

    // The restart ends the isolation, so the next one need not wait for the rest of the minute.
    cluster.start(old.name());
    cluster.client().kv().withWriteConcern(WriteConcern.ALL).put("key", "all");
    var other =
        cluster.followers().stream().filter(node -> !node.equals(old)).findAny().orElseThrow();
    var dryRun = "leader step-down --dry-run --to " + other.name();
    assertTrue(quorate(leader, dryRun).expect(0).out().contains(" will replace " + leader.name()));
    admin.drainNode(other.name());
    assertTrue(quorate(leader, dryRun).expect(5).err().contains("quorate node undrain"));
    admin.undrainNode(other.name());
    assertTrue(
        quorate(leader, "leader step-down --dry-run --to n9").expect(2).err().contains("n9"));
    var outdated = IsolateLeaderRequest.newBuilder().setTerm(1).build();
    for (var node : cluster.nodes()) {
      assertFails("the request is for the leader of", () -> stub(node).isolateLeader(outdated));
    }
  }

  @Test
  void tentativePutsAreCommittedFirstAndNoneIsAcknowledgedAfterward() {
    var replicating = new AtomicBoolean(true);
    var stall =
        RaftFilter.accepting(request ->
            replicating.get()
                || !(request instanceof AppendEntriesRequestProto append)
                || append.getEntriesCount() == 0);
    var cluster =
        clusters.start(
            cluster("isolate-async")
                .set("replication.mode", "async")
                .set("replication.auto_failover", "true")
                .beforeStart(stall));
    var old = cluster.leader();
    cluster.client().kv().withWriteConcern(WriteConcern.ALL).put("key", "0");
    replicating.set(false);
    assertTrue(put(old, "first", Cluster.TIMEOUT).getTentative());
    assertRefused("could not commit its tentative puts", cluster.client().admin()::isolateLeader);
    replicating.set(true);
    cluster.client().kv().withWriteConcern(WriteConcern.ALL).put("key", "1");
    replicating.set(false);
    assertTrue(put(old, "second", Cluster.TIMEOUT).getTentative());

    replicating.set(true);
    await().until(() -> isolateByHttp(old).statusCode() == 200);
    assertThrows(StatusRuntimeException.class, () -> put(old, "third", SHORT));
    cluster.awaitOtherLeader(old);
    assertTrue(cluster.client().kv().get("second").valueString().isPresent());
    old.terminate();
  }

  @Test
  void theDrillNeedsOnlyAnEndpoint(@TempDir Path directory) {
    var endpoint = clusters.start(cluster("isolate-drill")).leader().address();
    var report =
        new CliRunner(directory)
            .run(
                "--endpoints",
                endpoint,
                "drill",
                "run",
                "leader-isolate",
                "--max-gap",
                "20s",
                "-o",
                "json")
            .expect(0)
            .json();
    assertEquals("elect", report.at("/elections/0/trigger").asText(), report::toString);
    assertTrue(report.get("detected_ms").asLong() >= 600, report::toString);
  }

  private static CliRunner.Result quorate(ClusterNode node, String line) {
    return InProcessCli.run((line + " --endpoints " + node.address()).split(" ", -1));
  }

  private static ClusterGrpc.ClusterBlockingStub stub(ClusterNode node) {
    return ClusterGrpc.newBlockingStub(node.direct().channel());
  }

  private static long reachableFrom(ClusterNode node) {
    var status = stub(node).status(StatusRequest.getDefaultInstance());
    return status.getNodesList().stream().filter(it -> it.getReachable()).count();
  }

  private static WriteReply put(ClusterNode node, String key, Duration timeout) {
    var request =
        WriteRequest.newBuilder().setAcceptTentative(true).setTimeoutMs((int) timeout.toMillis());
    var bytes = ByteString.copyFromUtf8(key);
    request.getOperationBuilder().getPutBuilder().setKey(bytes).setValue(bytes);
    return KvGrpc.newBlockingStub(node.direct().channel()).write(request.build());
  }

  private static HttpResponse<String> isolateByHttp(ClusterNode node) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.http() + "/v1/cluster/isolate-leader"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString("{\"duration_ms\":60000}"));
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private static void assertRefused(String reason, Executable call) {
    var failure = assertThrows(UnsafeOperationException.class, call);
    assertTrue(failure.toString().contains(reason), failure::toString);
  }

  private static void assertFails(String reason, Executable call) {
    var failure = assertThrows(StatusRuntimeException.class, call);
    assertTrue(failure.toString().contains(reason), failure::toString);
  }
}
