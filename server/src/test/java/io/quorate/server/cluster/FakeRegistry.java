package io.quorate.server.cluster;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Command.RecordElection;
import io.quorate.command.Command.RegisterNode;
import io.quorate.command.Results;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cluster registry that applies proposals immediately and records them in a list.
 * Proposals fail unless the node is the leader.
 */
public final class FakeRegistry implements ClusterRegistry, CommandProposer {
  public final List<Command> log = new CopyOnWriteArrayList<>();

  /** If set, every proposal fails with it. */
  public volatile @Nullable RequestException failure;

  private final Map<String, RegisterNode> nodes = new ConcurrentHashMap<>();
  private final Set<String> removed = ConcurrentHashMap.newKeySet();
  private final List<RecordElection> elections = new CopyOnWriteArrayList<>();
  private final Replicator replicator;

  public FakeRegistry(Replicator replicator) {
    this.replicator = replicator;
  }

  public FakeRegistry with(PeerAddress peer, String intended) {
    nodes.put(peer.id(), entry(peer, intended));
    return this;
  }

  public static RegisterNode entry(PeerAddress peer, String intended) {
    return new RegisterNode(
        peer.id(), peer.name(), peer.grpc(), peer.raft(), peer.http(), "0.1.0", intended, false);
  }

  public FakeRegistry with(RecordElection election) {
    elections.addFirst(election);
    return this;
  }

  @Override
  public Map<String, RegisterNode> nodes() {
    return Map.copyOf(nodes);
  }

  @Override
  public boolean isRemoved(String id) {
    return removed.contains(id);
  }

  @Override
  public List<RecordElection> elections(int limit) {
    var byTerm = new TreeMap<Long, RecordElection>(Comparator.reverseOrder());
    elections.forEach(election -> byTerm.putIfAbsent(election.term(), election));
    return byTerm.values().stream().limit(limit).toList();
  }

  @Override
  public CompletableFuture<AppliedCommand> propose(Command command) {
    return CompletableFuture.supplyAsync(
        () -> {
          MembershipChanger.requireLeader(replicator);
          RequestException rejection = failure;
          if (rejection != null) {
            throw rejection;
          }
          log.add(command);
          switch (command) {
            case RegisterNode node -> nodes.put(node.id(), node);
            case Command.ForgetNode node -> {
              nodes.remove(node.id());
              if (node.removed()) {
                removed.add(node.id());
              }
            }
            case RecordElection election -> elections.addFirst(election);
            default -> throw new AssertionError("unexpected command: " + command);
          }
          return new AppliedCommand(Results.DONE, log.size(), false);
        },
        Runnable::run);
  }
}
