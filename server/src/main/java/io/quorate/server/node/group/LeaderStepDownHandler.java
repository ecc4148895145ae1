package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.election.LeadershipTransferTargets;
import io.quorate.server.cluster.election.StepDownAnnouncements;
import io.quorate.server.cluster.election.StepDownAnnouncer;
import io.quorate.server.cluster.election.TransferPreparation;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.peer.GrpcPeerStatusClient;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.Leadership;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node give up leadership on request, at shutdown or after a fault. It also notifies the
 * other members when this node steps down, and receives their notifications. Thread-safe.
 */
final class LeaderStepDownHandler implements StepDownAnnouncer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderStepDownHandler.class);

  final StepDownAnnouncements intents = new StepDownAnnouncements();
  final Supplier<Identity> self;
  final PeerHealth health;
  final LeadershipTransfer transfer;

  private final GroupCoreComponents core;

  LeaderStepDownHandler(GroupCoreComponents core) {
    this.core = core;
    NodeContext node = core.node;
    PeerStatusClient probe = new GrpcPeerStatusClient(core.peerConnections);
    this.self =
        () -> node.profile().identity(node.directory().nodeId(), node.directory().isRejoining());
    this.health =
        new PeerHealth(
            core.replicator,
            node.helloClient(),
            probe,
            self,
            core.config.get(NodeSettings.REPLACE_AFTER));
    var preparation =
        new TransferPreparation(
            core.replicator,
            core.state,
            core.peerConnections,
            node.ratis()::connect,
            node.isWarmingUp());
    this.transfer =
        new LeadershipTransfer(
            core.replicator,
            new LeadershipTransferTargets(core.replicator, health, probe),
            (target, others, deadline) -> {
              // A leader that stops after a fatal error accepts no writes in the meantime.
              if (core.state.haltReason() == null) {
                preparation.prepare(target, others, deadline);
              }
            },
            this);

    core.dispatcher.onRequest(
        KindCase.PREPARE_TRANSFER,
        (_, frame) ->
            preparation
                .handle(frame.getPrepareTransfer())
                .thenApply(PeerFrame.newBuilder()::setTransferPrepared));
    core.dispatcher.onNotification(
        KindCase.LEADER_LOST,
        (peer, frame) -> core.failover.onLeaderLostReport(peer, frame.getLeaderLost()));
    core.dispatcher.onNotification(
        KindCase.LEADERSHIP_INTENT,
        (_, frame) -> {
          intents.add(frame.getLeadershipIntent());
          core.state.suspendApplyPauses();
          core.replicator.expectElection();
          core.failover.onLeadershipIntent(frame.getLeadershipIntent());
        });
  }

  @Override
  public void announce(LeadershipIntent intent) {
    intents.add(intent);
    PeerFrame frame = PeerFrame.newBuilder().setLeadershipIntent(intent).build();
    core.replicator
        .otherMemberIds()
        .forEach(peer -> core.peerConnections.sendNotification(peer, frame));
  }

  /**
   * Halts this node because a consistency check found its data to be incorrect. If this node is the
   * leader, it transfers leadership first, and returns false without halting if the transfer fails.
   */
  boolean haltForWrongData(String reason) {
    if (!transfer.tryStepDown(
        "data_mismatch", core.config.get(ElectionSettings.TRANSFER_TIMEOUT))) {
      return false;
    }
    core.halt(reason);
    return true;
  }

  /** Announces that this leader stops without a successor, so that the others elect one at once. */
  private void resign() {
    Leadership leadership = core.replicator.leadership();
    if (leadership.isLeader()) {
      announce(
          LeadershipIntent.newBuilder()
              .setNodeId(core.replicator.self())
              .setTerm(leadership.term())
              .setTrigger("stop")
              .setReason("shutting down")
              .build());
    }
  }

  /** Asks the other followers to replace a faulty leader. Never blocks. */
  void requestElection(LeadershipIntent fault) {
    core.failover.onLeaderFault(
        fault,
        () -> {
          intents.add(fault);
          core.replicator.expectElection();
        });
  }

  /** Transfers leadership to another voter, or resigns if the transfer times out. */
  void transferBeforeShutdown(Duration timeout) {
    if (core.isLeader() && core.replicator.membership().allVoters().count() > 1) {
      if (transfer.tryStepDown("stop", timeout)) {
        LOG.info("transferred leadership");
      } else {
        resign();
        LOG.info("leadership transfer timed out; the other members will hold an election");
      }
    }
  }
}
