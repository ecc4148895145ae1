package io.quorate.server.node.group;

import io.quorate.engine.Engine;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.cluster.status.DiskFullPolicy;
import io.quorate.server.cluster.status.ReplicaFields;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.EpochConfirmation;
import io.quorate.server.raft.Role;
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

/** What the parts of this node add to its status: the state, the log, transfers, trouble. */
final class MemberDetails {
  private final RatisGroup replicator;
  private final LocalState state;
  private final DivisionSupervisor keeper;
  private final CheckpointFetcher fetcher;
  private final LocalLog log;
  private final ReplicaStatusPublisher replicas;
  private final PeerConnectionManager links;
  private final NodeConfig config;
  private final Supplier<Optional<String>> dispute;
  private final BooleanSupplier diskIsFull;
  private final boolean witness;

  /**
   * @param dispute why this node's data may be wrong, though it serves it
   * @param witness it has no data
   */
  MemberDetails(
      RatisGroup replicator,
      LocalState state,
      DivisionSupervisor keeper,
      CheckpointFetcher fetcher,
      LocalLog log,
      ReplicaStatusPublisher replicas,
      PeerConnectionManager links,
      NodeConfig config,
      Supplier<Optional<String>> dispute,
      BooleanSupplier diskIsFull,
      boolean witness) {
    this.witness = witness;
    this.dispute = dispute;
    this.diskIsFull = diskIsFull;
    this.replicator = replicator;
    this.state = state;
    this.keeper = keeper;
    this.fetcher = fetcher;
    this.log = log;
    this.replicas = replicas;
    this.links = links;
    this.config = config;
  }

  /** May replace the node's state, with a reason. */
  void addTo(NodeStatus.Builder status) {
    boolean open = witness ? state.isOpen() : state.ask(e -> describe(e, status)).isPresent();
    var transfers = fetcher.stats();
    replicas.self().ifPresent(self -> ReplicaFields.merge(self, status));
    replicas.atRisk().ifPresent(status::setAtRisk);
    if (transfers.bytesTotal() > 0) {
      status.setCheckpointBytes(transfers.bytesTotal());
    }
    for (String peer : replicator.others()) {
      links
          .roundTrip(peer)
          .ifPresent(
              time ->
                  status
                      .addLinksBuilder()
                      .setPeerId(peer)
                      .setRoundTripUs(Math.max(1, time.toNanos() / 1000)));
    }
    if (witness && status.getRole().equals(Role.FOLLOWER.word())) {
      status.setRole("witness");
    } else if (witness && status.getRole().equals(Role.LEADER.word())) {
      status.setReason(
          "it is a witness, has the newest log, and hands over to the first member with data that"
              + " has that, too. "
              + PromotionCoordinator.WITHOUT_WITNESS);
    }
    status
        .setRegion(config.node().region())
        .setSuccession(config.election().succession())
        .addAllReplicas(replicas.all())
        .setLogStartIndex(Math.max(0, replicator.log().startIndex()))
        .setLogBytes(log.bytes())
        .setLogBytesReceived(replicator.log().bytesReceived())
        .setBytesReceived(fetcher.downloadedBytes())
        .setFullSyncs(transfers.fullSyncs());
    Optional<String> appendObstacle = replicator.appendObstacle();
    status.setCannotAppend(appendObstacle.isPresent());
    Optional<String> halted = Optional.ofNullable(state.haltedBecause());
    Optional<String> unconfirmed = replicator.unconfirmedBecause();
    if (halted.isPresent()) {
      status.setState("halted").setReason(halted.get());
    } else if (keeper.waitingFor().isPresent()) {
      String reason = keeper.waitingFor().get();
      status.setState(reason.equals(DiskFullPolicy.STATE) ? reason : "stopped").setReason(reason);
    } else if (replicator.fencedBecause().isPresent()) {
      status.setState("disk_stalled").setReason(replicator.fencedBecause().orElse(""));
    } else if (!open && status.getRole().equals(Role.NONE.word())) {
      status.setState("starting");
    } else if (fetcher.isFetching()) {
      status.setState("syncing");
    } else if (appendObstacle.isPresent()) {
      status.setState("recovering").setReason(appendObstacle.get());
    } else if (replicator.log().replays() && !status.getRole().equals(Role.NONE.word())) {
      status.setState("replaying").setReason(replicator.log().toString());
    } else if (unconfirmed.isPresent()) {
      status.setState(EpochConfirmation.STATE).setReason(unconfirmed.get());
    } else if (diskIsFull.getAsBoolean()) {
      status
          .setState(DiskFullPolicy.STATE)
          .setReason("less than disk.min_free_bytes are free; reads and deletes go on");
    } else if (dispute.get().isPresent()) {
      status.setReason(dispute.get().orElse(""));
    } else if (replicator.elections().unrest() > 1 && status.getReason().isEmpty()) {
      status.setReason(
          "no leader lasted: election time-outs are "
              + replicator.elections().unrest()
              + " times as long for now");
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
        .setOperations(stats.nextChange() - 1);
  }
}
