package io.quorate.cli.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.Ran;
import io.quorate.client.QuorateClient;
import io.quorate.proto.internal.v1.Look;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import io.quorate.server.transport.peer.PromotionClient;
import io.quorate.server.transport.rpc.NodeChannels;
import java.io.IOException;
import java.net.ServerSocket;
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

/** The verb against real nodes in this JVM: the primary n1, n2, and n3 whose disk is full. */
@Timeout(120)
@Tag("integration")
class ReplicationPromoteTest {
  private static final String APPEND = "RaftServerImpl.appendEntries";
  private static final Duration SOON = Duration.ofSeconds(30);

  private final List<Node> nodes = new ArrayList<>();
  private final NodeChannels channels = new NodeChannels();
  private final List<CompletableFuture<Boolean>> deaf = new ArrayList<>();
  @TempDir private Path folder;

  @AfterEach
  void close() {
    deaf.forEach(hears -> hears.complete(true));
    CodeInjectionForTesting.remove(APPEND);
    channels.close();
    nodes.parallelStream().forEach(Node::close);
  }

  @Test
  void badInputChangesNothingAndGoodInputIsPlannedAndDone() throws Exception {
    var n1 = start("n1", "", Map.of());
    var n2 = start("n2", n1, Map.of());
    var n3 = start("n3", n1, Map.of("disk.min_free_bytes", "1TiB"));
    var stranger = start("stranger", "", Map.of());
    var members = List.of(n1, n2, n3);
    try (var client = QuorateClient.builder().endpoints(n1).timeout(SOON).build()) {
      await().atMost(SOON).until(() -> look(n1).getInDoubtList().getFirst().getMembersCount() == 3);

      assertEnds(ExitCode.USAGE, "no member is called n9; there are n1, n2, n3", promote(n1, "n9"));
      assertEnds(ExitCode.USAGE, "no member is called " + stranger, promote(n1, stranger));
      for (var member : List.of("n2", n2)) {
        assertEnds(ExitCode.USAGE, "no member is called " + member, promote(stranger, member));
      }
      assertUnchanged(1, List.of(stranger));
      assertEnds(ExitCode.REFUSED, "n1 is the primary already", promote(n2, "n1"));
      if (Files.getFileStore(folder).getUsableSpace() < 1L << 40) { // no more can be demanded
        assertEnds(
            ExitCode.REFUSED, "n3 cannot be the primary: its disk is full", promote(n1, "n3"));
      }
      var seal = TakeOverRequest.newBuilder().setClusterId(look(stranger).getGroup().getGroupId());
      seal.getSealBuilder().getBallotBuilder().setEpoch(2).setId(seal.getClusterId());
      assertEquals(ErrorCode.WRONG_CLUSTER, ask(n1, seal).getError().getCode());
      var recover = Ran.of("recover", "apply", "--accept-loss", "--endpoints", n1);
      assertEnds(ExitCode.REFUSED, "quorate replication promote", recover);
      assertUnchanged(1, members);

      var hears = deafen(n2, client, 110);
      var first = // waits for n2
          CompletableFuture.supplyAsync(
              () -> promote(n1, "n2"), Thread.ofPlatform().daemon()::start);
      await().atMost(SOON).until(() -> look(n1).getPromoting());
      for (var through : List.of(n1, n3)) {
        assertEnds(ExitCode.REFUSED, "another promotion is under way", promote(through, "n2"));
      }
      assertUnchanged(1, members);

      hears.complete(true);
      var done = first.join();
      assertEnds(ExitCode.DONE, "Plan: n2 takes over from n1. Nothing acknowledged is lost.", done);
      assertTrue(done.out().startsWith("n2 is the primary now, in epoch "), done::toString);
      assertEquals("v110", client.kv().get("key").valueString().orElseThrow());

      awaitEpochOf(n2, List.of(n1, n3));
      var obstacle = Files.createDirectory(folder.resolve("n1/node.json.new"));
      assertEnds(ExitCode.FAILED, "n2 is the primary now", promote(n2, "n1"));
      Files.delete(obstacle);

      var epoch = awaitEpochOf(n2, List.of(n1, n3));
      var _ = deafen(n1, client, 1010);
      assertEnds(ExitCode.REFUSED, "n1 lacks 1,0", promote(n2, "n1", "--timeout", "5s"));
      assertUnchanged(epoch, List.of(n2, n1, n3));
    }
  }

  private long awaitEpochOf(String primary, List<String> replicas) {
    var epoch = look(primary).getGroup().getEpoch();
    for (var replica : replicas) {
      await().atMost(SOON).until(() -> look(replica).getLastTerm() == look(primary).getLastTerm());
    }
    return epoch;
  }

  private static Ran promote(String through, String node, String... options) {
    var line = new ArrayList<>(List.of("replication", "promote", "--node", node));
    line.addAll(List.of("--endpoints", through));
    line.addAll(options.length > 0 ? List.of(options) : List.of("--timeout", "60s"));
    return Ran.of(line.toArray(String[]::new));
  }

  private static void assertEnds(int code, String words, Ran ran) {
    assertEquals(code, ran.code(), ran::toString);
    assertTrue(ran.err().contains(words), ran::toString);
  }

  /** The first member is the primary. */
  private void assertUnchanged(long epoch, List<String> members) {
    for (var member : members) {
      var reply = look(member);
      assertEquals(epoch, reply.getPromised().getEpoch(), reply::toString);
      assertFalse(reply.getSealed(), reply::toString);
      assertEquals(member.equals(members.getFirst()), reply.getServes(), reply::toString);
    }
  }

  /** The node answers everything else, and misses so many entries until the result is completed. */
  private CompletableFuture<Boolean> deafen(String node, QuorateClient client, int entries) {
    var id = look(node).getNodeId();
    var hears = new CompletableFuture<Boolean>();
    deaf.add(hears);
    CodeInjectionForTesting.put(
        APPEND, (local, remote, arguments) -> !id.equals(String.valueOf(local)) || hears.join());
    for (var i = 1; i <= entries; i++) {
      client.kv().put("key", "v" + i);
    }
    return hears;
  }

  private TakeOverReply look(String node) {
    var who = ask(node, TakeOverRequest.newBuilder().setLook(Look.newBuilder().setBriefly(true)));
    return ask(
        node,
        TakeOverRequest.newBuilder()
            .setClusterId(who.getGroup().getGroupId())
            .setLook(Look.getDefaultInstance()));
  }

  private TakeOverReply ask(String node, TakeOverRequest.Builder request) {
    return new PromotionClient(channels).ask(node, request.build(), SOON).join();
  }

  /**
   * Answers its address.
   *
   * @param primary empty = it is one
   */
  private String start(String name, String primary, Map<String, String> more)
      throws IOException, InterruptedException {
    var settings = new TreeMap<>(more);
    settings.put("node.name", name);
    settings.put("node.data_dir", folder.resolve(name).toString());
    settings.put("preset", "ci");
    settings.put("membership.found_after", "0s");
    settings.put("replication.mode", "async");
    settings.put("replication.role", primary.isEmpty() ? "primary" : "replica");
    if (!primary.isEmpty()) {
      settings.put("replication.primary_address", primary);
    }
    try (var grpc = new ServerSocket(0);
        var raft = new ServerSocket(0);
        var http = new ServerSocket(0)) {
      settings.put("listen.grpc_port", Integer.toString(grpc.getLocalPort()));
      settings.put("listen.raft_port", Integer.toString(raft.getLocalPort()));
      settings.put("listen.http_port", Integer.toString(http.getLocalPort()));
    }
    var config = NodeConfig.load(null, Map.of(), settings);
    var node = new Node(config);
    nodes.add(node);
    node.start();
    await().atMost(SOON).until(() -> node.notReadyReason().isEmpty());
    return config.grpcAddress();
  }
}
