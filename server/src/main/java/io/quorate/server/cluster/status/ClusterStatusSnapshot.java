package io.quorate.server.cluster.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberIssue;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PeerContact;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.SuccessorRank;
import io.quorate.server.raft.UnreachablePrimaryAdvice;
import io.quorate.status.ClusterStatusSummarizer;
import io.quorate.status.FaultKind;
import io.quorate.status.HaltedReplica;
import io.quorate.status.MirrorReports;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import io.quorate.status.ReplicaState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the membership and of each member's self-reported status, from which the cluster
 * status is derived. The statuses are collected at about the same time.
 *
 * @param observer the peer ID of the node that queried the members
 * @param statuses each member's own status, keyed by peer ID; unresponsive members are absent
 * @param lastKnown the last health report of each member, however old, keyed by peer ID
 * @param foreignNodes a description of the foreign node that responded at a member's address, keyed
 *     by that member's ID
 * @param contactTimeout how long a member may go without responding to the leader before it no
 *     longer counts as live
 */
record ClusterStatusSnapshot(
    String observer,
    Membership membership,
    Map<String, NodeStatus> statuses,
    Map<String, NodeStatus> lastKnown,
    Map<String, String> foreignNodes,
    Duration contactTimeout) {
  /**
   * The states in which a node acknowledges no log entries, even though it may respond to status
   * requests.
   */
  private static final Set<NodeState> NOT_ACKNOWLEDGING =
      Set.of(
          NodeState.STARTING,
          NodeState.DISK_FULL,
          NodeState.DISK_STALLED,
          NodeState.HALTED,
          NodeState.STOPPED,
          NodeState.UNREACHABLE);

  ClusterStatusSnapshot {
    statuses = Map.copyOf(statuses);
    foreignNodes = Map.copyOf(foreignNodes);
  }

  /**
   * Returns the status of the node that claims leadership in the highest term. A partitioned former
   * leader may still claim it in a lower term.
   */
  Optional<NodeStatus> leader() {
    return statuses.values().stream()
        .filter(status -> NodeRole.of(status) == NodeRole.LEADER)
        .max(Comparator.comparingLong(NodeStatus::getTerm));
  }

  private String leaderId() {
    return leader().map(NodeStatus::getNodeId).orElse("");
  }

  /** Returns the members whose Raft configuration differs from their leader's. */
  List<MemberIssue> configurationMismatches() {
    return statuses.values().stream()
        .flatMap(status -> status.getConfigurationMismatchesList().stream())
        .toList();
  }

  /** Returns the member's applied index, or 0 if the member did not respond. */
  long appliedIndex(String id) {
    NodeStatus reported = statuses.get(id);
    return reported == null ? 0 : reported.getAppliedIndex();
  }

  /** Returns the peer IDs of the voters that are acknowledging log entries. */
  Set<String> liveVoters() {
    return membership
        .allVoters()
        .filter(id -> isAcknowledging(statuses.get(id)) || !statuses.containsKey(id))
        .filter(id -> unresponsiveReason(id).isEmpty())
        .collect(Collectors.toCollection(HashSet::new));
  }

  MemberFaults faults() {
    return new MemberFaults(statuses);
  }

  /** Returns the faults without those of learners, which no majority needs. */
  MemberFaults voterFaults() {
    return faults().only(id -> membership.allVoters().anyMatch(id::equals));
  }

  /** Returns the live voters that could be relied on if another one failed. */
  Set<String> reliableVoters() {
    Set<String> live = liveVoters();
    String leader = leaderId();
    MemberFaults faults = voterFaults();
    live.removeIf(
        id -> !id.equals(leader) && faults.problem(id).or(() -> readProblem(id)).isPresent());
    live.removeAll(faults.disconnectedFrom(leader));
    // A voter that answers only the leader's heartbeats serves no reads and forwards no writes.
    leader().ifPresent(it -> it.getFaultsList().forEach(fault -> live.remove(fault.getPeerId())));
    return live;
  }

  /** Returns why a member cannot serve linearizable reads, unless a reported fault explains it. */
  Optional<String> readProblem(String id) {
    boolean leaderServes =
        leader()
            .filter(NodeStatus::getLeaderReady)
            .filter(leader -> leader.getReplication().getBlockedReason().isEmpty())
            .filter(leader -> voterFaults().problem(leader.getNodeId()).isEmpty())
            .filter(leader ->
                leader.getNodeId().equals(id)
                    || MemberFaults.first(leader, FaultKind.READ::equals).isEmpty())
            .isPresent();
    return Optional.ofNullable(statuses.get(id))
        .filter(_ -> leaderServes)
        .flatMap(status -> MemberFaults.first(status, FaultKind.READ::equals));
  }

  /**
   * Returns the voters that acknowledge the leader's entries and also responded to this node's
   * status request. This excludes a voter that failed so recently that the leader has not noticed
   * yet.
   */
  Set<String> respondingVoters() {
    Set<String> live = liveVoters();
    live.retainAll(statuses.keySet());
    return live;
  }

  /**
   * Returns the reason why a member does not count toward a quorum, or empty if it does. The
   * leader's view is authoritative, because a member may be reachable from this node but not from
   * the leader, or vice versa. Without a leader, every member that responded counts.
   */
  private Optional<String> unresponsiveReason(String id) {
    Optional<NodeStatus> leader = leader();
    if (leader.isEmpty() || leader.get().getPeerContactsCount() == 0) {
      return statuses.containsKey(id) ? Optional.empty() : Optional.of("not responding");
    }
    if (leader.get().getNodeId().equals(id)) {
      return Optional.empty();
    }
    long silentMs =
        leader.get().getPeerContactsList().stream()
            .filter(ack -> ack.getPeerId().equals(id))
            .mapToLong(PeerContact::getSinceContactMs)
            .findFirst()
            .orElse(-1);
    return silentMs >= 0 && silentMs < contactTimeout.toMillis()
        ? Optional.empty()
        : Optional.of(
            "leader "
                + leader.get().getId()
                + (silentMs < 0
                    ? " has received no response from it"
                    : " has received no response from it for " + silentMs + " ms"));
  }

  private static boolean isAcknowledging(@Nullable NodeStatus reported) {
    return reported != null
        && !reported.getCannotAppend()
        && (!NOT_ACKNOWLEDGING.contains(NodeState.of(reported))
            // A node whose disk is nearly full keeps acknowledging log entries until no space is
            // left.
            || (NodeState.of(reported) == NodeState.DISK_FULL
                && NodeRole.of(reported) != NodeRole.NONE));
  }

  /**
   * Returns how many more of the live voters can fail without losing the majority, or -1 if the
   * majority is already lost.
   */
  private static int majorityTolerance(Membership membership, Set<String> live) {
    int tolerance = spare(membership.voters(), live);
    return membership.previousVoters().isEmpty()
        ? tolerance
        : Math.min(tolerance, spare(membership.previousVoters(), live));
  }

  /**
   * Returns how many more members can fail before the cluster stops accepting writes, given the set
   * of live voters.
   */
  int tolerance(Set<String> live) {
    int majority = majorityTolerance(membership, live);
    return replication()
        .filter(settings -> settings.getAutoFailover() && settings.getMode().equals("sync"))
        .map(settings ->
            settings.getMemberIdsList().stream()
                    .filter(id ->
                        live.contains(id)
                            || (membership.learners().contains(id)
                                && countsTowardWriteQuorum(id, leaderId())))
                    .count()
                - settings.getMembers())
        .map(spare -> (int) Math.min(majority, spare))
        .orElse(majority);
  }

  private static int spare(Set<String> voters, Set<String> live) {
    int quorum = voters.size() / 2 + 1;
    int spare = (int) voters.stream().filter(live::contains).count() - quorum;
    return Math.max(-1, spare);
  }

  /**
   * Returns the replication settings reported by the primary, or by a replica if the primary is
   * unresponsive. Returns empty if the cluster is not in a primary-replica mode.
   */
  private Optional<ReplicationModeStatus> replication() {
    return leader()
        .or(() -> statuses.values().stream().filter(NodeStatus::hasReplication).findFirst())
        .filter(NodeStatus::hasReplication)
        .map(NodeStatus::getReplication);
  }

  /**
   * Returns whether the cluster has an appointed primary, that is, a primary without automatic
   * failover.
   */
  private boolean hasAppointedPrimary() {
    return replication().filter(settings -> !settings.getAutoFailover()).isPresent();
  }

  /**
   * Returns the reason why writes would block if this replica stopped, or empty if the write quorum
   * would still be met. A member that has not reported its status may be faulty, and does not
   * count.
   */
  Optional<String> writeQuorumProblemWithout(PeerAddress node) {
    String leader = leaderId().equals(node.id()) ? "" : leaderId();
    return replication()
        .filter(settings -> !settings.getAutoFailover() || settings.getMode().equals("sync"))
        .filter(settings ->
            settings.getMemberIdsList().stream()
                    .filter(id -> !id.equals(node.id()) && statuses.containsKey(id))
                    .filter(id -> countsTowardWriteQuorum(id, leader))
                    .count()
                < settings.getMembers())
        .map(settings ->
            "mode %s requires every write on %d members; without %s, writes would block"
                .formatted(settings.getMode(), settings.getMembers(), node.name()));
  }

  /**
   * Returns whether a member can be relied on to store a leader's writes. Of its links, only the
   * one to that leader matters.
   */
  private boolean countsTowardWriteQuorum(String id, String leader) {
    return unresponsiveReason(id).isEmpty()
        && (!statuses.containsKey(id) || isAcknowledging(statuses.get(id)))
        && (id.equals(leader)
            || faults().only(List.of(id, leader)::contains).problem(id).isEmpty());
  }

  /** Returns the reason why the cluster cannot accept writes, or empty if it can. */
  Optional<String> unwritableReason() {
    Set<String> live = liveVoters();
    Optional<ReplicationModeStatus> replication = replication();
    if (!membership.isMajority(live)) {
      Optional<NodeStatus> recovering =
          membership
              .allVoters()
              .map(statuses::get)
              .filter(reported -> reported != null && reported.getCannotAppend())
              .min(Comparator.comparing(NodeStatus::getId));
      if (recovering.isPresent()) {
        return recovering.map(node ->
            "no majority: %d of %d voters can acknowledge writes; %s is %s: %s"
                .formatted(
                    live.size(),
                    membership.allVoters().count(),
                    node.getId(),
                    node.getState(),
                    node.getReason()));
      }
      if (hasAppointedPrimary()) {
        for (String id : membership.voters()) {
          NodeStatus primary = statuses.get(id);
          if (primary != null && NodeState.of(primary) == NodeState.HALTED) {
            return Optional.of(
                "the primary %s has halted; run `quorate failover --dry-run`. Cause: %s"
                    .formatted(primary.getId(), primary.getReason()));
          }
          if (primary != null && NodeState.of(primary) == NodeState.DISK_STALLED) {
            return Optional.of(
                "the primary %s is %s: %s; fix its disk, or run `quorate failover --dry-run`"
                    .formatted(primary.getId(), primary.getState(), primary.getReason()));
          }
        }
        return Optional.of(
            UnreachablePrimaryAdvice.advice(
                membership.names(membership.voters()), membership.nameOf(observer)));
      }
      String unavailable =
          membership
              .allVoters()
              .filter(id -> !live.contains(id))
              .map(id -> membership.nameOf(id) + stateInParentheses(id))
              .sorted()
              .collect(Collectors.joining(", "));
      return Optional.of(
          "no majority: "
              + live.size()
              + " of "
              + membership.allVoters().count()
              + " voters can acknowledge writes; unavailable: "
              + unavailable);
    }
    Optional<NodeStatus> leader = leader();
    if (leader.isEmpty()) {
      return Optional.of(noLeaderReason());
    }
    if (replication.filter(settings -> !settings.getBlockedReason().isEmpty()).isPresent()) {
      return Optional.of(replication.get().getBlockedReason());
    }
    Optional<String> stall = MemberFaults.first(leader.get(), FaultKind::stopsWrites);
    if (stall.isPresent()) {
      return Optional.of("leader " + leader.get().getId() + " makes no progress: " + stall.get());
    }
    return leader.get().getLeaderReady()
        ? DiskFullPolicy.evaluate(nodes())
        : Optional.of(
            "leader "
                + leader.get().getId()
                + " is not ready yet"
                + Optional.of(leader.get().getReason())
                    .filter(reason -> !reason.isEmpty())
                    .map(reason -> ": " + reason)
                    .orElse(""));
  }

  /** Returns the state of a voter that responds, but does not count, as a suffix for its name. */
  private String stateInParentheses(String id) {
    NodeStatus reported = statuses.get(id);
    return reported == null || isAcknowledging(reported) ? "" : " (" + reported.getState() + ")";
  }

  private String noLeaderReason() {
    if (statuses.values().stream().anyMatch(node -> NodeRole.of(node) == NodeRole.CANDIDATE)) {
      return "no leader: an election is in progress";
    }
    return statuses.values().stream()
        .filter(node -> !node.getLeader().isEmpty())
        .max(Comparator.comparingLong(NodeStatus::getTerm))
        .map(node ->
            "no leader: %s follows %s, which does not respond to %s"
                .formatted(node.getId(), node.getLeader(), membership.nameOf(observer)))
        .orElse("no leader, and no voter is a candidate yet");
  }

  ClusterStatus.Builder toStatus() {
    Optional<String> unwritable = unwritableReason();
    ClusterStatus.Builder status =
        ClusterStatus.newBuilder()
            .setReportedBy(membership.nameOf(observer))
            .setMode(hasAppointedPrimary() ? "primary-replica" : "consensus")
            .setFailureTolerance(Math.max(0, tolerance(reliableVoters())))
            .setWritable(unwritable.isEmpty())
            .setReason(unwritable.orElse(""));
    statuses.values().stream().mapToLong(NodeStatus::getTerm).max().ifPresent(status::setTerm);
    statuses.values().stream()
        .mapToLong(NodeStatus::getCommitIndex)
        .max()
        .ifPresent(status::setCommitIndex);
    leader().ifPresent(leader -> status.setLeader(leader.getId()).setTerm(leader.getTerm()));
    replication()
        .ifPresent(settings -> status.setReplication(settings.toBuilder().setPrimary(primary())));
    leader()
        .filter(NodeStatus::hasUnreplicated)
        .ifPresent(it -> status.setUnreplicated(it.getUnreplicated()));
    configurationMismatches().forEach(mismatch -> status.addWarnings(mismatch.getReason()));
    BackupSummary.addTo(status, statuses.values());
    ArchiveSummary.addTo(status, statuses.values());
    List<MirrorStatus> mirrors =
        MirrorReports.merge(
            statuses.values().stream().flatMap(node -> node.getMirrorsList().stream()).toList());
    leader().ifPresent(leader -> status.addAllWarnings(leader.getWaitingReplacementsList()));
    status
        .addAllSuccessors(successors())
        .addAllWarnings(tooFewVotersWarning().stream().toList())
        .addAllWarnings(asyncLossWarning().stream().toList())
        .addAllWarnings(SettingWarnings.warnings(statuses.values(), mirrors))
        .addAllWarnings(AccessControlWarnings.warnings(statuses.values()))
        .addAllWarnings(LatencyWarnings.warnings(statuses.values()))
        .addAllWarnings(mirrors.stream().flatMap(it -> MirrorReports.warning(it).stream()).toList())
        .addAllMirrors(mirrors)
        .addAllNodes(nodes());
    return ClusterStatusSummarizer.addTo(status);
  }

  /**
   * Returns the name of the appointed primary, which is the only voter. Returns an empty string if
   * there are several voters or automatic failover is enabled.
   */
  private String primary() {
    List<String> voters = membership.allVoters().distinct().toList();
    return voters.size() == 1 && hasAppointedPrimary() ? membership.nameOf(voters.getFirst()) : "";
  }

  private Optional<String> asyncLossWarning() {
    return leader()
        .filter(NodeStatus::getTentativeAcks)
        .map(_ ->
            "mode async: a failover can lose the most recently acknowledged puts; use write"
                + " concern majority to prevent this");
  }

  /**
   * Returns a warning if the cluster relies on elections but has too few voters to elect a new
   * leader after a failure.
   */
  private Optional<String> tooFewVotersWarning() {
    int voters = membership.voters().size();
    return hasAppointedPrimary() || voters > 2 || membership.peers().size() < 2
        ? Optional.empty()
        : Optional.of(
            "automatic failover is not possible: it requires 3 voters, but there %s. The third voter can be a witness, which stores no data (replication.role: witness)"
                .formatted(voters == 1 ? "is 1" : "are " + voters));
  }

  /**
   * Returns the names of the voters that are most likely to be elected if the leader fails, best
   * first, assuming equally long logs. The list is empty if the remaining voters are not a majority
   * or if automatic failover is disabled.
   */
  private List<String> successors() {
    Set<String> others = respondingVoters();
    leader().ifPresent(leader -> others.remove(leader.getNodeId()));
    if (leader().isEmpty() || hasAppointedPrimary() || !membership.isMajority(others)) {
      return List.of();
    }
    long commitIndex = leader().orElseThrow().getCommitIndex();
    return statuses.values().stream()
        .filter(
            node -> others.contains(node.getNodeId()) && NodeState.of(node) == NodeState.RUNNING)
        .filter(node -> NodeRole.of(node) != NodeRole.WITNESS)
        .sorted(Comparator.comparing(node -> SuccessorRank.of(node.getNodeId(), node, commitIndex)))
        .map(NodeStatus::getId)
        .toList();
  }

  private List<NodeStatus> nodes() {
    List<NodeStatus> nodes = new ArrayList<>();
    for (PeerAddress peer : membership.peers()) {
      NodeStatus reported = statuses.get(peer.id());
      nodes.add(reported == null ? unreachableStatus(peer) : withLag(peer, reported));
    }
    nodes.sort(Comparator.comparing(NodeStatus::getId));
    return nodes;
  }

  private NodeStatus unreachableStatus(PeerAddress peer) {
    NodeStatus known = lastKnown.getOrDefault(peer.id(), NodeStatus.getDefaultInstance());
    NodeStatus.Builder status =
        mergeLeaderView(known, peer.id())
            .clearFaults()
            .clearLeader()
            .clearLeaderReady()
            .clearCannotAppend()
            .clearWallMs();
    if (status.hasLagOperations()) {
      long leaderOperations = leader().orElseThrow().getOperations();
      status.setOperations(Math.max(0, leaderOperations - status.getLagOperations()));
    }
    return status
        .setId(peer.name())
        .setNodeId(peer.id())
        .setAddress(peer.grpc())
        .setRaft(peer.raft())
        .setHttp(peer.http())
        .setRole(
            (NodeRole.of(known) == NodeRole.WITNESS ? NodeRole.WITNESS : NodeRole.NONE).label())
        .setVoter(membership.voters().contains(peer.id()))
        .setState(NodeState.UNREACHABLE.label())
        .setReachable(false)
        .setReason(foreignNodes.getOrDefault(peer.id(), unreachableReason(peer.id(), known)))
        .build();
  }

  private String unreachableReason(String id, NodeStatus known) {
    String link =
        statuses.getOrDefault(observer, NodeStatus.getDefaultInstance()).getFaultsList().stream()
            .filter(fault -> fault.getPeerId().equals(id))
            .map(fault -> "; " + membership.nameOf(observer) + " has had " + fault.getReason())
            .findFirst()
            .orElse("");
    return "not responding"
        + link
        + (known.getReason().isEmpty()
            ? ""
            : "; its last state was %s: %s".formatted(known.getState(), known.getReason()));
  }

  /**
   * Returns the member's status with two additions: its replication lag, and the reason why any
   * pending membership change for it has not completed. The lag is measured against the leader's
   * commit index, or against the highest known commit index if there is no leader.
   */
  private NodeStatus withLag(PeerAddress peer, NodeStatus reported) {
    NodeStatus reference =
        leader()
            .orElseGet(() ->
                statuses.values().stream()
                    .max(Comparator.comparingLong(NodeStatus::getCommitIndex))
                    .orElse(reported));
    long entries = Math.max(0, reference.getCommitIndex() - reported.getAppliedIndex());
    long operations = Math.max(0, reference.getOperations() - reported.getOperations());
    NodeStatus.Builder status =
        mergeLeaderView(reported, peer.id())
            .setReachable(true)
            .setVoter(membership.voters().contains(peer.id()))
            .setStandby(StandbyClassifier.classify(reported, hasAppointedPrimary()))
            .setLagEntries(entries)
            .setLagOperations(operations);
    if (!reported.hasOperations() || !reference.hasOperations()) {
      // A witness has no database, and that of another member may be closed.
      status.clearLagOperations();
    }
    if (NodeState.of(reported) == NodeState.HALTED) {
      // The leader may not have heard of the halt.
      status.clearLagEntries().clearLagOperations().clearLagBytes();
      ReplicaStatusMapper.merge(HaltedReplica.of(ReplicaStatus.getDefaultInstance()), status);
    } else if (entries == 0 && leader().isEmpty()) {
      // An unreachable leader may be far ahead, so keep only the member's own estimate.
      status.clearLagEntries().clearLagOperations();
    } else if (entries == 0) {
      status
          .setLagMs(0)
          .setLagBytes(0)
          .setCatchUpMs(unresponsiveReason(peer.id()).isEmpty() ? 0 : -1);
    }
    if (leader().isPresent() && reported.hasClockOffsetMs() && reference.hasClockOffsetMs()) {
      status.setClockOffsetMs(reported.getClockOffsetMs() - reference.getClockOffsetMs());
    } else {
      status.clearClockOffsetMs();
    }
    if (status.getReason().isEmpty()) {
      reference.getMemberIssuesList().stream()
          .filter(pending -> pending.getPeerId().equals(peer.id()))
          .forEach(pending -> status.setReason(pending.getReason()));
    }
    if (NodeState.of(status) == NodeState.RUNNING) {
      Optional<String> isolationReason = unresponsiveReason(peer.id());
      Optional<String> link = faults().linkProblem(peer.id());
      Optional<String> read = readProblem(peer.id());
      if (isolationReason.isPresent()) {
        String cause = link.map(problem -> "; " + problem).orElse("");
        status.setState(NodeState.ISOLATED.label()).setReason(isolationReason.get() + cause);
      } else if (link.isPresent()) {
        status.setState(NodeState.DEGRADED.label()).setReason(link.get());
      } else if (read.isPresent()) {
        boolean leads = NodeRole.of(reported) == NodeRole.LEADER;
        status.setState((leads ? NodeState.DEGRADED : NodeState.LAGGING).label());
        status.setReason(read.get());
      } else if (ReplicaState.of(status.getReplicaState()) == ReplicaState.LAGGING) {
        status.setState(NodeState.LAGGING.label());
      }
    } else if (NodeState.of(status) == NodeState.STALLED
        || NodeState.of(status) == NodeState.RECOVERING) {
      faults()
          .linkProblem(peer.id())
          .ifPresent(link -> status.setReason(status.getReason() + "; " + link));
    }
    return status.build();
  }

  /** Returns the member's own status, overlaid with the fields that the leader reports about it. */
  private NodeStatus.Builder mergeLeaderView(NodeStatus reported, String id) {
    NodeStatus.Builder merged =
        NodeStatus.newBuilder().setLagMs(-1).setCatchUpMs(-1).mergeFrom(reported).clearReplicas();
    leader().stream()
        .flatMap(leader -> leader.getReplicasList().stream())
        .filter(replica -> replica.getNodeId().equals(id))
        .forEach(replica -> ReplicaStatusMapper.merge(replica, merged));
    if (merged.hasSettings()) {
      merged.getSettingsBuilder().clearShared();
    }
    return merged;
  }
}
