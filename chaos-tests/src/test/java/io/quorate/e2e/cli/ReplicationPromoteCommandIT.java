package io.quorate.e2e.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.internal.v1.QueryState;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.peer.PromotionClient;
import io.quorate.server.rpc.NodeChannels;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests {@code leader step-down} against real in-process nodes: the primary n1, the replica n2, and
 * the replica n3, whose disk is full.
 */
@Timeout(120)
class ReplicationPromoteCommandIT {
  private static final String APPEND = "RaftServerImpl.appendEntries";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final Clusters clusters = new Clusters();
  private final NodeChannels channels = new NodeChannels();
  private final List<CompletableFuture<Boolean>> appendGates = new ArrayList<>();

  @AfterEach
  void close() {
    appendGates.forEach(gate -> gate.complete(true));
    CodeInjectionForTesting.remove(APPEND);
    channels.close();
  }

  @Test
  void rejectsInvalidPromotionsAndExecutesAValidOne() throws Exception {
    var cluster =
        clusters.start(Cluster.named("promote-command").inProcess().nodes(2).primary("async"));
    var n1 = cluster.node("n1").address();
    var n2 = cluster.node("n2").address();
    var n3 = cluster.addNode("n3", "disk.min_free_bytes=1024TiB").address();
    cluster.start("n3");
    var outsider =
        clusters
            .start(Cluster.named("outsider").inProcess().nodes(1).primary("async"))
            .node(1)
            .address();
    var members = List.of(n1, n2, n3);
    var client = cluster.node("n1").client();
    await().until(() -> inspect(n1).getInDoubtList().getFirst().getMembersCount() == 3);

    assertExit(
        ExitCode.USAGE, "no member is named n9; the members are n1, n2, n3", promote(n1, "n9"));
    assertExit(ExitCode.USAGE, "no member is named " + outsider, promote(n1, outsider));
    for (var member : List.of("n2", n2)) {
      assertExit(ExitCode.USAGE, "no member is named " + member, promote(outsider, member));
    }
    assertUnchanged(1, List.of(outsider));
    assertExit(ExitCode.REFUSED, "n1 is already the primary", promote(n2, "n1"));
    assertExit(ExitCode.REFUSED, "n3 cannot be the primary: its disk is full", promote(n1, "n3"));
    var seal =
        PromotionStepRequest.newBuilder().setClusterId(inspect(outsider).getGroup().getGroupId());
    seal.getSealBuilder().getBallotBuilder().setEpoch(2).setId(seal.getClusterId());
    assertEquals(ErrorCode.WRONG_CLUSTER, send(n1, seal).getError().getCode());
    var recover = InProcessCli.run("recover", "quorum", "--accept-loss", "--endpoints", n1);
    assertExit(ExitCode.REFUSED, "quorate failover", recover);
    var failover = InProcessCli.run("failover", "--accept-loss", "--endpoints", n2);
    assertExit(ExitCode.REFUSED, "quorate leader step-down", failover);
    assertUnchanged(1, members);

    var gate = blockAppends(n2, client, 110);
    // Run the promotion in the background, because it blocks until n2 catches up.
    var first =
        CompletableFuture.supplyAsync(() -> promote(n1, "n2"), Thread.ofPlatform().daemon()::start);
    await().until(() -> inspect(n1).getPromoting());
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
    cluster.allowErrors("a promotion step failed");
    var obstacle = Files.createDirectory(cluster.node("n1").data().resolve("node.json.new"));
    assertExit(ExitCode.FAILED, "n2 is now the primary", promote(n2, "n1"));
    Files.delete(obstacle);

    var epoch = awaitEpochOf(n2, List.of(n1, n3));
    var _ = blockAppends(n1, client, 1010);
    assertExit(ExitCode.REFUSED, "n1 is 1,0", promote(n2, "n1", "--timeout", "5s"));
    assertUnchanged(epoch, List.of(n2, n1, n3));
    cluster.stop("n3"); // With its full disk, it would fail the final check.
  }

  private long awaitEpochOf(String primary, List<String> replicas) {
    var epoch = inspect(primary).getGroup().getEpoch();
    for (var replica : replicas) {
      await().until(() -> inspect(replica).getLastTerm() == inspect(primary).getLastTerm());
    }
    return epoch;
  }

  private static Result promote(String endpoint, String node, String... options) {
    var line = new ArrayList<>(List.of("leader", "step-down", "--to", node));
    line.addAll(List.of("--endpoints", endpoint));
    line.addAll(options.length > 0 ? List.of(options) : List.of("--timeout", "60s"));
    return InProcessCli.run(line.toArray(String[]::new));
  }

  private static void assertExit(int code, String message, Result result) {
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
}
