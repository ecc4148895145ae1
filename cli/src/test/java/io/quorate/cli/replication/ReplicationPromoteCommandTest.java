package io.quorate.cli.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.TestPorts;
import io.quorate.client.QuorateClient;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.internal.v1.QueryState;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import io.quorate.server.peer.PromotionClient;
import io.quorate.server.rpc.NodeChannels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code replication promote} against real in-process nodes: the primary n1, the replica n2,
 * and the replica n3, whose disk is full.
 */
@Timeout(120)
@Tag("integration")
class ReplicationPromoteCommandTest {
  private static final String APPEND = "RaftServerImpl.appendEntries";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final List<Node> nodes = new ArrayList<>();
  private final NodeChannels channels = new NodeChannels();
  private final List<CompletableFuture<Boolean>> appendGates = new ArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    appendGates.forEach(gate -> gate.complete(true));
    CodeInjectionForTesting.remove(APPEND);
    channels.close();
    nodes.parallelStream().forEach(Node::close);
  }

  @Test
  void rejectsInvalidPromotionsAndExecutesAValidOne() throws Exception {
    var n1 = start("n1", "", Map.of());
    var n2 = start("n2", n1, Map.of());
    var n3 = start("n3", n1, Map.of("disk.min_free_bytes", "1TiB"));
    var outsider = start("stranger", "", Map.of());
    var members = List.of(n1, n2, n3);
    try (var client = QuorateClient.builder().endpoints(n1).timeout(TIMEOUT).build()) {
      await()
          .atMost(TIMEOUT)
          .until(() -> inspect(n1).getInDoubtList().getFirst().getMembersCount() == 3);

      assertExit(
          ExitCode.USAGE, "no member is named n9; the members are n1, n2, n3", promote(n1, "n9"));
      assertExit(ExitCode.USAGE, "no member is named " + outsider, promote(n1, outsider));
      for (var member : List.of("n2", n2)) {
        assertExit(ExitCode.USAGE, "no member is named " + member, promote(outsider, member));
      }
      assertUnchanged(1, List.of(outsider));
      assertExit(ExitCode.REFUSED, "n1 is already the primary", promote(n2, "n1"));
      if (Files.getFileStore(directory).getUsableSpace() < 1L << 40) {
        // The minimum free space can be set to at most 1 TiB, so a disk with more free space
        // cannot be made to appear full.
        assertExit(
            ExitCode.REFUSED, "n3 cannot be the primary: its disk is full", promote(n1, "n3"));
      }
      var seal =
          PromotionStepRequest.newBuilder().setClusterId(inspect(outsider).getGroup().getGroupId());
      seal.getSealBuilder().getBallotBuilder().setEpoch(2).setId(seal.getClusterId());
      assertEquals(ErrorCode.WRONG_CLUSTER, send(n1, seal).getError().getCode());
      var recover = CliResult.of("recover", "apply", "--accept-loss", "--endpoints", n1);
      assertExit(ExitCode.REFUSED, "quorate failover", recover);
      assertUnchanged(1, members);

      var gate = blockAppends(n2, client, 110);
      // Run the promotion in the background, because it blocks until n2 catches up.
      var first =
          CompletableFuture.supplyAsync(
              () -> promote(n1, "n2"), Thread.ofPlatform().daemon()::start);
      await().atMost(TIMEOUT).until(() -> inspect(n1).getPromoting());
      for (var endpoint : List.of(n1, n3)) {
        assertExit(ExitCode.REFUSED, "another promotion is in progress", promote(endpoint, "n2"));
      }
      assertUnchanged(1, members);

      gate.complete(true);
      var done = first.join();
      assertExit(
          ExitCode.OK,
          "Plan: n2 will replace n1 as the primary. No acknowledged writes will be lost.",
          done);
      assertTrue(done.out().startsWith("n2 is now the primary, in epoch "), done::toString);
      assertEquals("v110", client.kv().get("key").valueString().orElseThrow());

      awaitEpochOf(n2, List.of(n1, n3));
      var obstacle = Files.createDirectory(directory.resolve("n1/node.json.new"));
      assertExit(ExitCode.FAILED, "n2 is now the primary", promote(n2, "n1"));
      Files.delete(obstacle);

      var epoch = awaitEpochOf(n2, List.of(n1, n3));
      var _ = blockAppends(n1, client, 1010);
      assertExit(ExitCode.REFUSED, "n1 is 1,0", promote(n2, "n1", "--timeout", "5s"));
      assertUnchanged(epoch, List.of(n2, n1, n3));
    }
  }

  private long awaitEpochOf(String primary, List<String> replicas) {
    var epoch = inspect(primary).getGroup().getEpoch();
    for (var replica : replicas) {
      await()
          .atMost(TIMEOUT)
          .until(() -> inspect(replica).getLastTerm() == inspect(primary).getLastTerm());
    }
    return epoch;
  }

  private static CliResult promote(String endpoint, String node, String... options) {
    var line = new ArrayList<>(List.of("replication", "promote", "--node", node));
    line.addAll(List.of("--endpoints", endpoint));
    line.addAll(options.length > 0 ? List.of(options) : List.of("--timeout", "60s"));
    return CliResult.of(line.toArray(String[]::new));
  }

  private static void assertExit(int code, String message, CliResult result) {
    assertEquals(code, result.code(), result::toString);
    assertTrue(result.err().contains(message), result::toString);
  }

  /**
   * Asserts that no promotion has taken effect. All members must still be in the given epoch (the
   * tenure of a primary) and still accept log entries, and the first member must still be the
   * primary.
   */
  private void assertUnchanged(long epoch, List<String> members) {
    for (var member : members) {
      var reply = inspect(member);
      assertEquals(epoch, reply.getPromised().getEpoch(), reply::toString);
      assertFalse(reply.getSealed(), reply::toString);
      assertEquals(member.equals(members.getFirst()), reply.getServing(), reply::toString);
    }
  }

  /**
   * Blocks log appends on one node and then writes the given number of entries to the cluster, so
   * that the node falls behind. The node still serves other requests. Completing the returned
   * future unblocks the appends.
   */
  private CompletableFuture<Boolean> blockAppends(String node, QuorateClient client, int entries) {
    var id = inspect(node).getNodeId();
    var gate = new CompletableFuture<Boolean>();
    appendGates.add(gate);
    CodeInjectionForTesting.put(
        APPEND, (local, remote, arguments) -> !id.equals(String.valueOf(local)) || gate.join());
    for (var i = 1; i <= entries; i++) {
      client.kv().put("key", "v" + i);
    }
    return gate;
  }

  private PromotionStepReply inspect(String node) {
    var identity =
        send(
            node,
            PromotionStepRequest.newBuilder().setQuery(QueryState.newBuilder().setBrief(true)));
    return send(
        node,
        PromotionStepRequest.newBuilder()
            .setClusterId(identity.getGroup().getGroupId())
            .setQuery(QueryState.getDefaultInstance()));
  }

  private PromotionStepReply send(String node, PromotionStepRequest.Builder request) {
    return new PromotionClient(channels).send(node, request.build(), TIMEOUT).join();
  }

  /**
   * Starts a node and returns its gRPC address.
   *
   * @param primary the address of the primary, or empty to start the node as a primary
   */
  private String start(String name, String primary, Map<String, String> overrides)
      throws IOException, InterruptedException {
    var settings = new TreeMap<>(overrides);
    settings.put("node.name", name);
    settings.put("node.data_dir", directory.resolve(name).toString());
    settings.put("preset", "ci");
    settings.put("membership.bootstrap_delay", "0s");
    settings.put("replication.mode", "async");
    settings.put("replication.role", primary.isEmpty() ? "primary" : "replica");
    if (!primary.isEmpty()) {
      settings.put("replication.primary_address", primary);
    }
    settings.put("listen.grpc_port", Integer.toString(TestPorts.next()));
    settings.put("listen.raft_port", Integer.toString(TestPorts.next()));
    settings.put("listen.http_port", Integer.toString(TestPorts.next()));
    var config = NodeConfig.load(null, Map.of(), settings);
    var node = new Node(config);
    nodes.add(node);
    node.start();
    await().atMost(TIMEOUT).until(() -> node.notReadyReason().isEmpty());
    return config.grpcAddress();
  }
}
