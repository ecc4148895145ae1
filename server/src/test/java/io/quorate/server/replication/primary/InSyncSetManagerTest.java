package io.quorate.server.replication.primary;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.transport.peer.FakeGroup;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The primary a, which was promoted without its replicas b and c. */
class InSyncSetManagerTest {
  private final FakeReplicator raft = new FakeReplicator("a");
  private final FakeGroup log = new FakeGroup("a", "a").leads(2);
  @TempDir private Path folder;

  @Test
  void writesAreToldWhyTheyWaitWhenAReplacementDiesBeforeItHasTheHigherRule() {
    raft.members(List.of(peer("a")), List.of(peer("b"), peer("c2", "c"))).lead(2);
    raft.replicas = new ReplicaSet("a", Set.of("a", "b", "c"), 1, "semi-sync", 1, true);
    raft.silent("b").current("c2");
    raft.nextReplicas = new ReplicaSet("a", Set.of("a", "b", "c2"), 2, "semi-sync", 1, true);
    log.proposals = _ -> new CompletableFuture<>(); // it is never held
    try (var ticker = new Ticker();
        var proposer = proposer(ticker);
        var keeper = keeper(proposer)) {
      assertEquals(Optional.empty(), keeper.obstacle());

      raft.silent("c2");
      String why = keeper.obstacle().orElse("no reason");
      assertTrue(why.contains("on 2 members, and b, c cannot be reached"), why);
    }
  }

  private Proposer proposer(Ticker ticker) {
    return new Proposer(
        log,
        new Proposer.Bounds(100, 1 << 20, 10, 1 << 16, 4),
        () -> Entry.REPLICA_SETS,
        () -> 0,
        System::currentTimeMillis,
        (commands, bytes) -> {},
        ticker);
  }

  private InSyncSetManager keeper(Proposer proposer) {
    var settings =
        Map.of(
            "node.name", "a",
            "node.data_dir", folder.toString(),
            "replication.mode", "semi-sync",
            "replication.role", "primary");
    return new InSyncSetManager(
        raft,
        NodeConfig.load(null, Map.of(), settings).replication(),
        () -> Entry.REPLICA_SETS,
        proposer,
        new LocalState(Runnable::run),
        Runnable::run);
  }
}
