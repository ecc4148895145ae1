package io.quorate.server.cluster.election;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.SuccessorRank;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** Determines which voters are eligible targets for a leadership transfer, and ranks them. */
public final class LeadershipTransferTargets {
  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);

  /** The node states that make a voter ineligible for leadership. */
  private static final List<NodeState> INELIGIBLE_STATES =
      List.of(
          NodeState.DRAINING,
          NodeState.DISK_FULL,
          NodeState.DISK_STALLED,
          NodeState.STALLED,
          NodeState.HALTED,
          NodeState.STOPPED,
          NodeState.STARTING,
          NodeState.REPLAYING,
          NodeState.RECOVERING,
          NodeState.SYNCING);

  private final Replicator replicator;
  private final PeerHealth health;
  private final PeerStatusClient probe;

  public LeadershipTransferTargets(
      Replicator replicator, PeerHealth health, PeerStatusClient probe) {
    this.replicator = replicator;
    this.health = health;
    this.probe = probe;
  }

  /**
   * The voters that could take over leadership, best first, and the reason why each remaining voter
   * could not.
   */
  public record Candidates(List<PeerAddress> eligible, List<String> rejectionReasons) {
    public Candidates {
      eligible = List.copyOf(eligible);
      rejectionReasons = List.copyOf(rejectionReasons);
    }
  }

  /**
   * Orders the voters that could take over leadership by their number of faults, and then by their
   * {@link SuccessorRank}. Blocks for up to half a second per peer.
   */
  public Candidates rank() {
    Membership membership = replicator.membership();
    List<PeerAddress> eligible = new ArrayList<>();
    Map<String, NodeStatus> statuses = new TreeMap<>();
    List<String> rejectionReasons = new ArrayList<>();
    long commitIndex = replicator.commitIndex();
    for (PeerAddress peer : membership.peers()) {
      if (!peer.id().equals(replicator.self()) && membership.voters().contains(peer.id())) {
        ineligibilityReason(peer, status -> statuses.put(peer.id(), status))
            .ifPresentOrElse(rejectionReasons::add, () -> eligible.add(peer));
      }
    }
    eligible.sort(
        Comparator.comparing(
            peer -> Objects.requireNonNull(statuses.get(peer.id())),
            Comparator.comparingInt(NodeStatus::getFaultsCount)
                .thenComparing(it -> SuccessorRank.of(it.getNodeId(), it, commitIndex))));
    return new Candidates(eligible, rejectionReasons);
  }

  /** Returns the other voters that respond to the leader, whether or not they could lead. */
  List<PeerAddress> responsiveVoters() {
    Membership membership = replicator.membership();
    return membership.peers().stream()
        .filter(peer -> !peer.id().equals(replicator.self()))
        .filter(peer -> membership.voters().contains(peer.id()) && health.isResponsive(peer.id()))
        .toList();
  }

  /** Returns the reason why the peer cannot become the leader now, or empty if it is eligible. */
  public Optional<String> ineligibilityReason(PeerAddress peer) {
    return ineligibilityReason(peer, status -> {});
  }

  private Optional<String> ineligibilityReason(
      PeerAddress peer, Consumer<NodeStatus> statusConsumer) {
    Membership membership = replicator.membership();
    if (!membership.voters().contains(peer.id())) {
      return Optional.of(peer.name() + " is not a voter");
    }
    if (!membership.previousVoters().isEmpty()) {
      return Optional.of("a membership change is in progress");
    }
    if (!health.isResponsive(peer.id())) {
      return Optional.of(peer.name() + " is not responding to the leader");
    }
    if (!health.isCaughtUp(peer.id())) {
      return Optional.of(peer.name() + " is " + health.lagEntries(peer.id()) + " entries behind");
    }
    Optional<NodeStatus> status = status(peer.id());
    if (status.isEmpty()) {
      return Optional.of(peer.name() + " did not respond to a status request");
    }
    statusConsumer.accept(status.get());
    if (NodeRole.of(status.get()) == NodeRole.WITNESS) {
      return Optional.of(peer.name() + " is a witness and has no data");
    }
    NodeState state = NodeState.of(status.get());
    return INELIGIBLE_STATES.contains(state)
        ? Optional.of(peer.name() + " is " + state.label())
        : Optional.empty();
  }

  /** Returns whether the peer reports that it is the leader and ready to serve. */
  boolean isServing(String id) {
    return status(id).filter(NodeStatus::getLeaderReady).isPresent();
  }

  private Optional<NodeStatus> status(String id) {
    try {
      return Optional.of(probe.fetchStatus(id, PROBE_TIMEOUT).join());
    } catch (CompletionException | CancellationException e) {
      return Optional.empty();
    }
  }
}
