package io.quorate.client.internal;

import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateException;
import io.quorate.client.Replica;
import io.quorate.client.Replication;
import io.quorate.client.ReplicationSettings;
import io.quorate.client.ReplicationStats;
import io.quorate.client.ReplicationStatus;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackRecord;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.Reign;
import io.quorate.proto.v1.StatusRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** {@link Replication} as the cluster's status has it. */
record ReplicationImpl(UnaryCalls unary, KvImpl kv, Duration timeout) implements Replication {
  /** Of two that end alike the one that is replayed stands for both. */
  private static final Comparator<io.quorate.proto.v1.Rollback> BY_END =
      Comparator.comparingLong(io.quorate.proto.v1.Rollback::getEpoch)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getLastTerm)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getLastIndex)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getOperations)
          .thenComparing(io.quorate.proto.v1.Rollback::getReplayed);

  @Override
  public Replication withTimeout(Duration bound) {
    return new ReplicationImpl(unary, new KvImpl(kv.core(), kv.kv(), kv.view().with(bound)), bound);
  }

  @Override
  public ReplicationStatus status() {
    return ask().status();
  }

  @Override
  public ReplicationStats stats() {
    return ask().stats();
  }

  @Override
  public List<Replica> replicas() {
    return ask().replicas();
  }

  @Override
  public String configure(String endpoint, ReplicationSettings settings) {
    var request =
        io.quorate.proto.v1.ReplicationSettings.newBuilder()
            .setRole(settings.role())
            .setBindAddress(settings.bindAddress())
            .setPrimaryAddress(settings.primaryAddress())
            .setHeartbeatIntervalS(seconds(settings.heartbeatInterval()))
            .setLogSize(settings.logSize())
            .setReconnectIntervalS(seconds(settings.reconnectInterval()))
            .build();
    return unary
        .sendTo(endpoint, ClusterGrpc.getConfigureReplicationMethod(), request, timeout)
        .getMessage();
  }

  @Override
  public PromotionResult planPromotion(String node) {
    return new PromotionCalls(unary, timeout)
        .ask(PromotionRequest.newBuilder().setNode(node).setPlan(true));
  }

  @Override
  public PromotionResult promote(String node, boolean acceptLoss) {
    return new PromotionCalls(unary, timeout)
        .ask(
            PromotionRequest.newBuilder()
                .setNode(node)
                .setAcceptLoss(acceptLoss)
                .setTimeoutMs(UnaryCalls.serverMs(timeout)));
  }

  @Override
  public PromotionResult autoFailover(boolean on) {
    return new PromotionCalls(unary, timeout)
        .ask(PromotionRequest.newBuilder().setReign(on ? Reign.ELECTED : Reign.APPOINTED));
  }

  @Override
  public PromotionResult setMode(String mode, int syncQuorum, boolean acceptLoss) {
    return new PromotionCalls(unary, timeout, ClusterGrpc.getSetReplicationModeMethod())
        .ask(
            PromotionRequest.newBuilder()
                .setMode(mode)
                .setSyncQuorum(syncQuorum)
                .setAcceptLoss(acceptLoss)
                .setTimeoutMs(UnaryCalls.serverMs(timeout)));
  }

  @Override
  public List<Rollback> rollbacks() {
    return listed().stream().map(each -> decode(each.address(), each.rollback())).toList();
  }

  /** Returns the rollbacks of all reachable nodes, newest first. */
  private List<RollbackFiles> listed() {
    var nodes = ask().replicas().stream().map(Replica::address);
    var addresses = Stream.concat(unary.addresses().stream(), nodes).distinct().toList();
    var found = new TreeMap<String, RollbackFiles>();
    QuorateException last = null;
    var answered = false;
    for (var address : addresses) {
      try {
        for (var each : RollbackFiles.list(unary, address, timeout)) {
          found.put(
              each.getNode() + "/" + each.getName(),
              new RollbackFiles(unary, address, each, timeout));
        }
        answered = true;
      } catch (QuorateException silent) { // what it has is told when it is back
        last = silent;
      }
    }
    if (!answered && last != null) {
      throw last;
    }
    // Of two that have written a key the later one is to be replayed first.
    return found.values().stream()
        .sorted(Comparator.comparing(RollbackFiles::rollback, BY_END.reversed()))
        .toList();
  }

  private static Rollback decode(String address, io.quorate.proto.v1.Rollback rollback) {
    return new Rollback(
        rollback.getName(),
        rollback.getNode(),
        address,
        rollback.getEpoch(),
        rollback.getContinuedIn(),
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
  public void lost(Rollback rollback, Consumer<RolledBackRecord> taker) {
    new RollbackReplay(kv, rollback, listed()).show(taker);
  }

  @Override
  public List<RolledBackRecord> replay(Rollback rollback, boolean allowUnverified) {
    return new RollbackReplay(kv, rollback, listed()).replay(allowUnverified);
  }

  @Override
  public void replay(RolledBackRecord lost) {
    RollbackReplay.force(kv, lost);
  }

  private static int seconds(Duration interval) {
    if (interval.isNegative() || !interval.equals(Duration.ofSeconds(interval.toSeconds()))) {
      throw new IllegalArgumentException(
          "an interval of replication has whole seconds; found " + interval);
    }
    return Math.toIntExact(interval.toSeconds());
  }

  private DecodeReplication ask() {
    var request = StatusRequest.newBuilder().setTimeoutMs(UnaryCalls.serverMs(timeout)).build();
    return new DecodeReplication(unary.ask(ClusterGrpc.getStatusMethod(), request, timeout));
  }
}
