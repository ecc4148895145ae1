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

/** Tests primary a, which was promoted while its replicas b and c were unavailable. */
class InSyncSetManagerTest {
  private final FakeReplicator raft = new FakeReplicator("a");
  private final FakeGroup log = new FakeGroup("a", "a").becomeLeader(2);
  @TempDir private Path directory;

  @Test
  void reportsWhyWritesBlockWhenAReplacementDiesBeforeStoringTheLargerQuorum() {
    raft.members(List.of(peer("a")), List.of(peer("b"), peer("c2", "c"))).lead(2);
    raft.replicas = new ReplicaSet("a", Set.of("a", "b", "c"), 1, "semi-sync", 1, true);
    raft.unresponsive("b").caughtUp("c2");
    raft.nextReplicas = new ReplicaSet("a", Set.of("a", "b", "c2"), 2, "semi-sync", 1, true);
    log.proposals = _ -> new CompletableFuture<>(); // never replicated
    try (var ticker = new Ticker();
        var proposer = proposer(ticker);
        var manager = manager(proposer)) {
      assertEquals(Optional.empty(), manager.obstacle());

      raft.unresponsive("c2");
      String reason = manager.obstacle().orElse("no reason");
      assertTrue(reason.contains("on 2 members, and b, c cannot be reached"), reason);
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

  private InSyncSetManager manager(Proposer proposer) {
    var settings =
        Map.of(
            "node.name", "a",
            "node.data_dir", directory.toString(),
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
