package io.quorate.client.internal;

import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateException;
import io.quorate.client.Replication;
import io.quorate.client.ReplicationMode;
import io.quorate.client.ReplicationSettings;
import io.quorate.client.ReplicationStatus;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackRecord;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.RollbackList;
import io.quorate.proto.v1.SetAutoFailoverRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Implements {@link Replication} with blocking calls to the gRPC Cluster service. Thread-safe. */
record ReplicationImpl(UnaryRpcClient unary, KvImpl kv, Duration timeout) implements Replication {
  /**
   * Orders rollbacks (saved sets of rolled-back writes) by the log position of their last write. On
   * a tie, a rollback that has already been replayed sorts last and so takes precedence.
   */
  private static final Comparator<io.quorate.proto.v1.Rollback> BY_END =
      Comparator.comparingLong(io.quorate.proto.v1.Rollback::getEpoch)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getLastTerm)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getLastIndex)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getOperations)
          .thenComparing(io.quorate.proto.v1.Rollback::getReplayed);

  @Override
  public Replication withTimeout(Duration newTimeout) {
    return new ReplicationImpl(
        unary, new KvImpl(kv.context(), kv.kv(), kv.callOptions().with(newTimeout)), newTimeout);
  }

  @Override
  public ReplicationStatus status() {
    return StatusDecoder.cluster(unary.status(timeout)).replication();
  }

  @Override
  public String configure(String endpoint, ReplicationSettings settings) {
    var request = (io.quorate.proto.v1.ReplicationSettings) settings.content;
    return unary
        .sendToNode(endpoint, ClusterGrpc.getConfigureReplicationMethod(), request, timeout)
        .getMessage();
  }

  @Override
  public PromotionResult planPromotion(String node) {
    var request = PromoteReplicaRequest.newBuilder().setNode(node).setDryRun(true);
    return new PromotionRequestSender(unary, timeout)
        .send(ClusterGrpc.getPromoteReplicaMethod(), request.build(), /* dryRun= */ true);
  }

  @Override
  public PromotionResult promote(String node, DataLoss dataLoss) {
    var request =
        PromoteReplicaRequest.newBuilder().setNode(node).setAcceptLoss(dataLoss == DataLoss.ACCEPT);
    return new PromotionRequestSender(unary, timeout)
        .send(ClusterGrpc.getPromoteReplicaMethod(), request.build(), /* dryRun= */ false);
  }

  @Override
  public PromotionResult setAutoFailover(boolean on) {
    var request = SetAutoFailoverRequest.newBuilder().setEnabled(on);
    return new PromotionRequestSender(unary, timeout)
        .send(ClusterGrpc.getSetAutoFailoverMethod(), request.build(), /* dryRun= */ false);
  }

  @Override
  public PromotionResult setMode(ReplicationMode mode, int syncQuorum, DataLoss dataLoss) {
    if (mode == ReplicationMode.CONSENSUS || mode == ReplicationMode.UNKNOWN) {
      throw new IllegalArgumentException("mode must be async, semi-sync or sync; found " + mode);
    }
    var request =
        SetReplicationModeRequest.newBuilder()
            .setMode(mode.toString())
            .setSyncQuorum(Ranges.between("syncQuorum", syncQuorum, 0, 30))
            .setAcceptLoss(dataLoss == DataLoss.ACCEPT);
    return new PromotionRequestSender(unary, timeout)
        .send(ClusterGrpc.getSetReplicationModeMethod(), request.build(), /* dryRun= */ false);
  }

  @Override
  public List<Rollback> rollbacks() {
    var found = listRollbacks();
    var all = RollbackList.newBuilder();
    found.forEach(entry -> all.addRollbacks(entry.rollback()));
    unary.report(all.build());
    return found.stream().map(entry -> decode(entry.address(), entry.rollback())).toList();
  }

  /** Returns the sets of rolled-back writes that the reachable nodes have saved, newest first. */
  private List<RemoteRollbackFiles> listRollbacks() {
    var nodes = status().replicas().stream().map(NodeStatus::address);
    var addresses = Stream.concat(unary.addresses().stream(), nodes).distinct().toList();
    var found = new TreeMap<String, RemoteRollbackFiles>();
    QuorateException last = null;
    var anyResponded = false;
    for (var address : addresses) {
      try {
        for (var entry : RemoteRollbackFiles.list(unary, address, timeout)) {
          found.put(
              entry.getNode() + "/" + entry.getName(),
              new RemoteRollbackFiles(unary, address, entry, timeout));
        }
        anyResponded = true;
      } catch (QuorateException e) {
        // Skip the unreachable node. The rolled-back writes that it has saved can be listed once
        // it is back.
        last = e;
      }
    }
    if (!anyResponded && last != null) {
      throw last;
    }
    // Sort the saved sets of rolled-back writes newest first. If two sets contain the same key,
    // the newer value must be replayed first.
    return found.values().stream()
        .sorted(Comparator.comparing(RemoteRollbackFiles::rollback, BY_END.reversed()))
        .toList();
  }

  private static Rollback decode(String address, io.quorate.proto.v1.Rollback rollback) {
    return new AdminResults.Rollback(
        rollback.getName(),
        rollback.getNode(),
        address,
        rollback.getEpoch(),
        rollback.getNewEpoch(),
        rollback.getIndex(),
        Instant.ofEpochMilli(rollback.getWrittenMs()),
        rollback.getOperations(),
        rollback.getKeys(),
        rollback.getDocuments(),
        rollback.getCollections(),
        rollback.getIncomplete(),
        rollback.getReplayed(),
        rollback.getFile());
  }

  @Override
  public void forEachRolledBack(Rollback rollback, Consumer<RolledBackRecord> consumer) {
    new RollbackReplay(kv, rollback, listRollbacks()).show(consumer);
  }

  @Override
  public List<RolledBackRecord> replay(Rollback rollback) {
    return replay(rollback, /* includeUnverified= */ false, written -> {});
  }

  @Override
  public List<RolledBackRecord> replay(
      Rollback rollback, boolean includeUnverified, Consumer<RolledBackRecord> onWritten) {
    return new RollbackReplay(kv, rollback, listRollbacks()).replay(includeUnverified, onWritten);
  }

  @Override
  public void replay(RolledBackRecord lost) {
    RollbackReplay.force(kv, lost, listRollbacks());
  }
}
