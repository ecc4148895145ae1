package io.quorate.server.node.group;

import io.quorate.engine.Engine;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.NodeRole;
import io.quorate.server.api.NodeState;
import io.quorate.server.cluster.status.ReplicaFields;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.ratis.DivisionSupervisor;
import io.quorate.server.raft.ratis.RatisGroup;
import io.quorate.server.raft.ratis.log.LocalLog;
import io.quorate.server.replication.monitor.ReplicaStatusPublisher;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.replication.snapshot.CheckpointFetcher;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.transport.peer.PeerConnectionManager;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Adds details from this node's components to its status: the state machine, the log, checkpoint
 * transfers and any current problem.
 */
final class MemberDetails {
  private final RatisGroup replicator;
  private final LocalState state;
  private final DivisionSupervisor supervisor;
  private final CheckpointFetcher fetcher;
  private final LocalLog log;
  private final ReplicaStatusPublisher replicas;
  private final PeerConnectionManager peerConnections;
  private final NodeConfig config;
  private final Supplier<Optional<String>> dispute;
  private final BooleanSupplier diskIsFull;
  private final boolean witness;

  /**
   * Creates an instance.
   *
   * @param dispute supplies the reason why this node's data may be wrong although the node still
   *     serves it
   * @param witness whether this node is a witness and therefore has no data
   */
  MemberDetails(
      RatisGroup replicator,
      LocalState state,
      DivisionSupervisor supervisor,
      CheckpointFetcher fetcher,
      LocalLog log,
      ReplicaStatusPublisher replicas,
      PeerConnectionManager peerConnections,
      NodeConfig config,
      Supplier<Optional<String>> dispute,
      BooleanSupplier diskIsFull,
      boolean witness) {
    this.witness = witness;
    this.dispute = dispute;
    this.diskIsFull = diskIsFull;
    this.replicator = replicator;
    this.state = state;
    this.supervisor = supervisor;
    this.fetcher = fetcher;
    this.log = log;
    this.replicas = replicas;
    this.peerConnections = peerConnections;
    this.config = config;
  }

  /**
   * Adds the details to {@code status}. If the node has a problem, this overwrites the state and
   * reason fields.
   */
  void addTo(NodeStatus.Builder status) {
    boolean open = witness ? state.isOpen() : state.query(e -> describe(e, status)).isPresent();
    var transfers = fetcher.stats();
    replicas.self().ifPresent(self -> ReplicaFields.merge(self, status));
    replicas.atRisk().ifPresent(status::setAtRisk);
    if (transfers.bytesTotal() > 0) {
      status.setCheckpointBytes(transfers.bytesTotal());
    }
    for (String peer : replicator.otherMemberIds()) {
      peerConnections
          .roundTrip(peer)
          .ifPresent(
              time ->
                  status
                      .addPeerConnectionsBuilder()
                      .setPeerId(peer)
                      .setRoundTripUs(Math.max(1, time.toNanos() / 1000)));
    }
    if (witness && NodeRole.of(status) == NodeRole.FOLLOWER) {
      status.setRole(NodeRole.WITNESS.label());
    } else if (witness && NodeRole.of(status) == NodeRole.LEADER) {
      status.setReason(
          "it is a witness with the newest log and will transfer leadership to the first data"
              + " member that catches up. "
              + PromotionCoordinator.WITNESS_ADVICE);
    }
    status
        .setRegion(config.node().region())
        .setPriority(config.election().priority())
        .addAllReplicas(replicas.all())
        .setLogStartIndex(Math.max(0, replicator.log().startIndex()))
        .setLogBytes(log.bytes())
        .setLogBytesReceived(replicator.log().bytesReceived())
        .setBytesReceived(fetcher.downloadedBytes())
        .setFullSyncs(transfers.fullSyncs());
    Optional<String> appendObstacle = replicator.appendBlockedReason();
    status.setCannotAppend(appendObstacle.isPresent());
    Optional<String> halted = Optional.ofNullable(state.haltReason());
    Optional<String> unconfirmed = replicator.unconfirmedReason();
    if (halted.isPresent()) {
      status.setState(NodeState.HALTED.label()).setReason(halted.get());
    } else if (supervisor.stopReason().isPresent()) {
      String reason = supervisor.stopReason().get();
      boolean full = reason.equals(NodeState.DISK_FULL.label());
      status.setState((full ? NodeState.DISK_FULL : NodeState.STOPPED).label()).setReason(reason);
    } else if (replicator.fenceReason().isPresent()) {
      status
          .setState(NodeState.DISK_STALLED.label())
          .setReason(replicator.fenceReason().orElse(""));
    } else if (!open && NodeRole.of(status) == NodeRole.NONE) {
      status.setState(NodeState.STARTING.label());
    } else if (fetcher.isFetching()) {
      status.setState(NodeState.SYNCING.label());
    } else if (appendObstacle.isPresent()) {
      status.setState(NodeState.RECOVERING.label()).setReason(appendObstacle.get());
    } else if (replicator.log().isReplaying() && NodeRole.of(status) != NodeRole.NONE) {
      status.setState(NodeState.REPLAYING.label()).setReason(replicator.log().toString());
    } else if (unconfirmed.isPresent()) {
      status.setState(NodeState.UNCONFIRMED.label()).setReason(unconfirmed.get());
    } else if (diskIsFull.getAsBoolean()) {
      status
          .setState(NodeState.DISK_FULL.label())
          .setReason("free space is below disk.min_free_bytes; reads and deletes still work");
    } else if (dispute.get().isPresent()) {
      status.setReason(dispute.get().orElse(""));
    } else if (replicator.elections().timeoutMultiplier() > 1 && status.getReason().isEmpty()) {
      status.setReason(
          "leadership is unstable: election timeouts are temporarily "
              + replicator.elections().timeoutMultiplier()
              + " times as long");
    }
  }

  private static NodeStatus.Builder describe(Engine engine, NodeStatus.Builder status) {
    var digest = engine.digest();
    var stats = engine.stats();
    return status
        .setDigest(digest.root())
        .setDigestIndex(Math.max(0, digest.applied().index()))
        .setTimeMs(engine.timeMs())
        .setKeys(stats.keys())
        .setDataBytes(stats.diskBytes())
        .setOperations(stats.nextChange() - 1);
  }
}
