package io.quorate.server.cluster.admin;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.engine.View;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.EntryVersions;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.RemoteCluster;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.bootstrap.BootstrapState;
import io.quorate.server.cluster.bootstrap.HelloService;
import io.quorate.server.cluster.election.FailureReport;
import io.quorate.server.cluster.election.FakeElectionSignals;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.state.StateAccess;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts the components of a single node in production order, from an empty data directory to a
 * recorded election.
 */
class ClusterManagerTest {
  private static final class EmptyReplica implements StateAccess {
    @Override
    public View view() {
      throw RequestException.unavailable("not needed here");
    }

    @Override
    public TermIndex applied() {
      return new TermIndex(1, 41);
    }

    @Override
    public TermIndex durable() {
      return TermIndex.NONE;
    }

    @Override
    public CompletableFuture<Void> awaitApplied(long index) {
      return new CompletableFuture<>();
    }

    @Override
    public long generation() {
      return 0;
    }
  }

  @Test
  void singleNodeRegistersItselfAndRecordsItsElection(@TempDir Path temp) throws Exception {
    NodeProfile profile =
        new NodeProfile(
            "c",
            "n1",
            "n1:0",
            "n1:1",
            "n1:2",
            new TreeMap<>(Map.of("n1", "n1:0")),
            "voter",
            "0.1.0");
    try (DataDirectory directory = DataDirectory.open(temp, "c", "n1")) {
      FakeNetwork network = new FakeNetwork();
      BootstrapState bootstrapState = new BootstrapState(profile, directory);
      HelloService hello = new HelloService(profile, directory, bootstrapState);
      String id =
          new Bootstrap(profile, directory, bootstrapState, network).run().voters().getFirst().id();
      assertEquals(directory.nodeId(), id);

      FakeReplicator raft =
          new FakeReplicator(id).members(java.util.List.of(peer(id, "n1")), java.util.List.of());
      FakeRegistry registry = new FakeRegistry(raft);
      RemoteCluster unused =
          (RemoteCluster)
              Proxy.newProxyInstance(
                  RemoteCluster.class.getClassLoader(),
                  new Class<?>[] {RemoteCluster.class},
                  (proxy, method, arguments) -> {
                    throw new AssertionError("unexpected forwarded request: " + method);
                  });
      ClusterManager.Ports ports =
          new ClusterManager.Ports(
              raft,
              () -> false,
              new EmptyReplica(),
              registry,
              registry,
              new EntryVersions(() -> 1),
              network,
              (peer, timeout) -> CompletableFuture.failedFuture(RequestException.unavailable(peer)),
              unused,
              intent -> {},
              new FakeElectionSignals(),
              (former, term) -> FailureReport.NONE,
              peer -> {},
              (request, ids) -> ScrubReport.getDefaultInstance(),
              status -> status.setKeys(3),
              Duration.ofMinutes(5),
              reason -> {});
      try (ClusterManager manager = new ClusterManager(profile, directory, hello, ports)) {
        manager.start();
        raft.lead(1);
        await().until(() -> registry.nodes().containsKey(id) && !registry.elections(1).isEmpty());
        assertEquals("bootstrap", registry.elections(1).getFirst().trigger());
        assertEquals("n1:0", hello.hello(HelloRequest.getDefaultInstance()).getLeaderGrpc());
        var status =
            manager
                .api()
                .status(
                    StatusRequest.getDefaultInstance(), RequestContext.internal(Deadline.DEFAULT))
                .join();
        assertTrue(status.getWritable(), status::toString);
        NodeStatus own = status.getNodes(0);
        assertEquals("leader", own.getRole());
        assertEquals("running", own.getState());
        assertEquals(41, own.getAppliedIndex());
        assertEquals(3, own.getKeys());
      }
    }
  }
}
