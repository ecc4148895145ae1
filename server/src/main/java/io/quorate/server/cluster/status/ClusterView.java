package io.quorate.server.cluster.status;

import io.quorate.cluster.TermHistory;
import io.quorate.proto.v1.Acknowledgement;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReplicationRule;
import io.quorate.server.raft.ElectionPriority;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.UnreachablePrimary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The members and what each said of itself, at about one time.
 *
 * @param observer peer id of the node that has asked the members
 * @param answers peer id → its own status; silent members are absent
 * @param strangers who answers in the place of a member, by the member's id
 * @param silence for which the leader must have heard nothing from a member that does not count
 */
record ClusterView(
    String observer,
    Membership membership,
    Map<String, NodeStatus> answers,
    Map<String, String> strangers,
    Duration silence) {
  /** A node in one of these states acknowledges no entries although it answers. */
  private static final Set<String> NOT_ACKNOWLEDGING =
      Set.of("starting", "disk_full", "disk_stalled", "halted", "stopped", "unreachable");

  ClusterView {
    answers = Map.copyOf(answers);
    strangers = Map.copyOf(strangers);
  }

  /**
   * Whoever says that it leads in the highest term: an old leader that is cut off may say so too,
   * in a lower one.
   */
  Optional<NodeStatus> leader() {
    return answers.values().stream()
        .filter(status -> status.getRole().equals("leader"))
        .max(Comparator.comparingLong(NodeStatus::getTerm));
  }

  /** 0 for a silent one. */
  long appliedIndex(String id) {
    NodeStatus answer = answers.get(id);
    return answer == null ? 0 : answer.getAppliedIndex();
  }

  /** Peer ids of the voters that acknowledge entries. */
  Set<String> liveVoters() {
    return membership
        .allVoters()
        .filter(id -> isAcknowledging(answers.get(id)) || !answers.containsKey(id))
        .filter(id -> silence(id).isEmpty())
        .collect(Collectors.toCollection(HashSet::new));
  }

  /**
   * Those of them that answer this node, too: one that has just died was heard by the leader a
   * moment ago.
   */
  Set<String> answeringVoters() {
    Set<String> live = liveVoters();
    live.retainAll(answers.keySet());
    return live;
  }

  /**
   * Why this member's acknowledgement does not count; empty when it does. Only the leader knows:
   * who answers here may be out of its reach, and the other way round. Without a leader, who
   * answers counts.
   */
  private Optional<String> silence(String id) {
    Optional<NodeStatus> leader = leader();
    if (leader.isEmpty() || leader.get().getAcknowledgementsCount() == 0) {
      return answers.containsKey(id) ? Optional.empty() : Optional.of("does not answer");
    }
    if (leader.get().getNodeId().equals(id)) {
      return Optional.empty();
    }
    long silentMs =
        leader.get().getAcknowledgementsList().stream()
            .filter(known -> known.getPeerId().equals(id))
            .mapToLong(Acknowledgement::getSilentMs)
            .findFirst()
            .orElse(-1);
    return silentMs >= 0 && silentMs < silence.toMillis()
        ? Optional.empty()
        : Optional.of(
            "leader "
                + leader.get().getId()
                + (silentMs < 0
                    ? " has heard nothing from it"
                    : " has heard nothing from it for " + silentMs + " ms"));
  }

  private static boolean isAcknowledging(@Nullable NodeStatus answer) {
    return answer != null
        && !answer.getCannotAppend()
        && (!NOT_ACKNOWLEDGING.contains(answer.getState())
            // It goes on with what is left, until nothing is.
            || (answer.getState().equals(DiskFullPolicy.STATE)
                && !answer.getRole().equals("none")));
  }

  /**
   * How many more of the live voters may fail, whichever they are; -1 when there is no majority
   * already.
   */
  private static int majorityTolerance(Membership membership, Set<String> live) {
    int tolerance = spare(membership.voters(), live);
    return membership.previousVoters().isEmpty()
        ? tolerance
        : Math.min(tolerance, spare(membership.previousVoters(), live));
  }

  /** Returns how many more members may fail before writes stop, if these voters are live. */
  int tolerance(Set<String> live) {
    int majority = majorityTolerance(membership, live);
    return replication()
        .filter(rule -> rule.getAutoFailover() && rule.getMode().equals("sync"))
        .map(
            rule ->
                rule.getMemberIdsList().stream()
                        .filter(
                            id ->
                                live.contains(id)
                                    || (membership.learners().contains(id)
                                        && silence(id).isEmpty()))
                        .count()
                    - rule.getMembers())
        .map(spare -> (int) Math.min(majority, spare))
        .orElse(majority);
  }

  private static int spare(Set<String> voters, Set<String> live) {
    int quorum = voters.size() / 2 + 1;
    int spare = (int) voters.stream().filter(live::contains).count() - quorum;
    return Math.max(-1, spare);
  }

  /**
   * As the primary says, or its replicas while it is silent; empty = the cluster has no primary.
   */
  private Optional<ReplicationRule> replication() {
    return leader()
        .or(() -> answers.values().stream().filter(NodeStatus::hasReplication).findFirst())
        .filter(NodeStatus::hasReplication)
        .map(NodeStatus::getReplication);
  }

  /** Returns whether the cluster has a primary that no election replaces. */
  private boolean hasAppointedPrimary() {
    return replication().filter(rule -> !rule.getAutoFailover()).isPresent();
  }

  /** Why writes would wait if this replica stopped; empty = they would not. */
  Optional<String> unheldWithout(PeerAddress node) {
    return replication()
        .filter(rule -> !rule.getAutoFailover() || rule.getMode().equals("sync"))
        .filter(
            rule ->
                rule.getMemberIdsList().stream()
                        .filter(id -> !id.equals(node.id()) && silence(id).isEmpty())
                        .filter(id -> !answers.containsKey(id) || isAcknowledging(answers.get(id)))
                        .count()
                    < rule.getMembers())
        .map(
            rule ->
                "mode %s wants every write on %d members: without %s writes would wait"
                    .formatted(rule.getMode(), rule.getMembers(), node.name()));
  }

  /** Why no write could succeed; empty when one could. */
  Optional<String> obstacle() {
    Set<String> live = liveVoters();
    Optional<ReplicationRule> replication = replication();
    if (!membership.isMajority(live)) {
      Optional<NodeStatus> recovering =
          membership
              .allVoters()
              .map(answers::get)
              .filter(answer -> answer != null && answer.getCannotAppend())
              .min(Comparator.comparing(NodeStatus::getId));
      if (recovering.isPresent()) {
        return recovering.map(
            node ->
                "no majority: %d of %d voters can acknowledge writes; %s is %s: %s"
                    .formatted(
                        live.size(),
                        membership.allVoters().count(),
                        node.getId(),
                        node.getState(),
                        node.getReason()));
      }
      if (hasAppointedPrimary()) {
        return Optional.of(
            UnreachablePrimary.advice(
                membership.names(membership.voters()), membership.nameOf(observer)));
      }
      String silent =
          membership
              .allVoters()
              .filter(id -> !live.contains(id))
              .map(membership::nameOf)
              .sorted()
              .collect(Collectors.joining(", "));
      return Optional.of(
          "no majority: "
              + live.size()
              + " of "
              + membership.allVoters().count()
              + " voters can be reached, not "
              + silent);
    }
    Optional<NodeStatus> leader = leader();
    if (leader.isEmpty()) {
      return Optional.of("no leader: an election is under way");
    }
    if (replication.filter(rule -> !rule.getObstacle().isEmpty()).isPresent()) {
      return Optional.of(replication.get().getObstacle());
    }
    return leader.get().getLeaderReady()
        ? DiskFullPolicy.judge(nodes())
        : Optional.of(
            "leader "
                + leader.get().getId()
                + " is not ready yet"
                + Optional.of(leader.get().getReason())
                    .filter(why -> !why.isEmpty())
                    .map(why -> ": " + why)
                    .orElse(""));
  }

  ClusterStatus.Builder toStatus() {
    Optional<String> obstacle = obstacle();
    ClusterStatus.Builder status =
        ClusterStatus.newBuilder()
            .setReportedBy(membership.nameOf(observer))
            .setMode(hasAppointedPrimary() ? "primary-replica" : "consensus")
            .setFailureTolerance(Math.max(0, tolerance(liveVoters())))
            .setWritable(obstacle.isEmpty())
            .setReason(obstacle.orElse(""));
    answers.values().stream().mapToLong(NodeStatus::getTerm).max().ifPresent(status::setTerm);
    answers.values().stream()
        .mapToLong(NodeStatus::getCommitIndex)
        .max()
        .ifPresent(status::setCommitIndex);
    leader().ifPresent(leader -> status.setLeader(leader.getId()).setTerm(leader.getTerm()));
    replication().ifPresent(rule -> status.setReplication(rule.toBuilder().setPrimary(primary())));
    leader().filter(NodeStatus::hasAtRisk).ifPresent(it -> status.setAtRisk(it.getAtRisk()));
    BackupSummary.addTo(status, answers.values());
    return status
        .addAllSuccessors(successors())
        .addAllWarnings(nobodyElse().stream().toList())
        .addAllWarnings(lossAtFailOver().stream().toList())
        .addAllWarnings(settingWarnings())
        .addAllWarnings(modeAfterFailover())
        .addAllWarnings(LatencyWarnings.warnings(answers.values()))
        .addAllNodes(nodes());
  }

  /** Returns the members' warnings, with one line for all members that have the same warning. */
  private List<String> settingWarnings() {
    Map<String, Set<String>> nodesByWarning = new TreeMap<>();
    for (NodeStatus node : answers.values()) {
      for (String warning : node.getSettingWarningsList()) {
        nodesByWarning.computeIfAbsent(warning, _ -> new TreeSet<>()).add(node.getId());
      }
    }
    return nodesByWarning.entrySet().stream()
        .map(each -> String.join(", ", each.getValue()) + ": " + each.getKey())
        .toList();
  }

  /** In the first epoch each elected leader uses its own configuration, so all must agree. */
  private List<String> modeAfterFailover() {
    Optional<NodeStatus> leader = leader().filter(it -> it.getReplication().getAutoFailover());
    if (leader.isEmpty() || TermHistory.epochOf(leader.get().getTerm()) > 1) {
      return List.of();
    }
    String inForce = modeArguments(leader.get());
    return answers.values().stream()
        .filter(node -> node.getVoter() && !node.getRole().equals("witness"))
        .filter(node -> !modeArguments(node).equals(inForce))
        .map(
            node ->
                "%s: its configuration would change replication.mode to %s after a failover; run `quorate replication mode %s` to keep the mode in force"
                    .formatted(node.getId(), modeArguments(node), inForce))
        .sorted()
        .toList();
  }

  private static String modeArguments(NodeStatus node) {
    ReplicationRule rule = node.getReplication();
    return switch (rule.getMode()) {
      case "" -> "consensus";
      case "sync" -> "sync --sync-quorum " + rule.getSyncQuorum();
      default -> rule.getMode();
    };
  }

  /** The name of the only voter; empty where there are several, or with automatic failover. */
  private String primary() {
    List<String> voters = membership.allVoters().distinct().toList();
    return voters.size() == 1 && hasAppointedPrimary() ? membership.nameOf(voters.getFirst()) : "";
  }

  private Optional<String> lossAtFailOver() {
    return leader()
        .filter(NodeStatus::getAnswersTentatively)
        .map(
            _ ->
                "mode async: a fail-over can lose the last acknowledged puts; concern majority"
                    + " prevents that");
  }

  /** Where members are to take over by themselves, and too few vote for it; else empty. */
  private Optional<String> nobodyElse() {
    int voters = membership.voters().size();
    return hasAppointedPrimary() || voters > 2 || membership.peers().size() < 2
        ? Optional.empty()
        : Optional.of(
            "nobody would take over by itself: that needs 3 members that vote, and there %s. The third may be a witness, which keeps no data (replication.role: witness)"
                .formatted(voters == 1 ? "is 1" : "are " + voters));
  }

  /**
   * Who would lead next, best first, if the leader were gone and all logs as equal as they are.
   * Nobody without a majority besides the leader, nor among the replicas of a primary.
   */
  private List<String> successors() {
    Set<String> others = answeringVoters();
    leader().ifPresent(leader -> others.remove(leader.getNodeId()));
    if (leader().isEmpty() || hasAppointedPrimary() || !membership.isMajority(others)) {
      return List.of();
    }
    return answers.values().stream()
        .filter(node -> others.contains(node.getNodeId()) && node.getState().equals("running"))
        .filter(node -> !node.getRole().equals("witness"))
        .sorted(
            Comparator.comparingInt((NodeStatus node) -> ElectionPriority.of(node.getSuccession()))
                .thenComparing(NodeStatus::getNodeId, Comparator.reverseOrder()))
        .map(NodeStatus::getId)
        .toList();
  }

  private List<NodeStatus> nodes() {
    List<NodeStatus> nodes = new ArrayList<>();
    for (PeerAddress peer : membership.peers()) {
      NodeStatus answer = answers.get(peer.id());
      nodes.add(answer == null ? silent(peer) : withLag(peer, answer));
    }
    nodes.sort(Comparator.comparing(NodeStatus::getId));
    return nodes;
  }

  private NodeStatus silent(PeerAddress peer) {
    return known(NodeStatus.getDefaultInstance(), peer.id())
        .setId(peer.name())
        .setNodeId(peer.id())
        .setAddress(peer.grpc())
        .setRaft(peer.raft())
        .setHttp(peer.http())
        .setRole("none")
        .setVoter(membership.voters().contains(peer.id()))
        .setState("unreachable")
        .setReachable(false)
        .setReason(strangers.getOrDefault(peer.id(), "does not answer"))
        .build();
  }

  /**
   * How far its state is behind what the leader says is committed, and what the leader says keeps
   * it from its place. Without a leader, behind the highest commit index that is known.
   */
  private NodeStatus withLag(PeerAddress peer, NodeStatus answer) {
    NodeStatus front =
        leader()
            .orElseGet(
                () ->
                    answers.values().stream()
                        .max(Comparator.comparingLong(NodeStatus::getCommitIndex))
                        .orElse(answer));
    long entries = Math.max(0, front.getCommitIndex() - answer.getAppliedIndex());
    long operations = Math.max(0, front.getOperations() - answer.getOperations());
    NodeStatus.Builder status =
        known(answer, peer.id())
            .setReachable(true)
            .setVoter(membership.voters().contains(peer.id()))
            .setLagEntries(entries)
            .setLagOperations(operations);
    if (answer.getRole().equals("witness")) {
      status.clearLagOperations(); // it counts none
    }
    if (entries == 0 && leader().isPresent()) { // else the member says how old its state may be
      status.setLagMs(0).setLagBytes(0).setCatchUpMs(0);
    }
    if (leader().isPresent() && answer.hasClockOffsetMs() && front.hasClockOffsetMs()) {
      status.setClockOffsetMs(answer.getClockOffsetMs() - front.getClockOffsetMs());
    } else {
      status.clearClockOffsetMs();
    }
    if (status.getReason().isEmpty()) {
      front.getSetbacksList().stream()
          .filter(setback -> setback.getPeerId().equals(peer.id()))
          .forEach(setback -> status.setReason(setback.getReason()));
    }
    if (status.getState().equals("running")) {
      Optional<String> silence = silence(peer.id());
      if (silence.isPresent()) {
        status.setState("cut_off").setReason(silence.get());
      } else if (status.getReplicaState().equals("lagging")) {
        status.setState("lagging");
      }
    }
    return status.build();
  }

  /** What it says of itself, and over that what the leader says of it. */
  private NodeStatus.Builder known(NodeStatus answer, String id) {
    NodeStatus.Builder known =
        NodeStatus.newBuilder().setLagMs(-1).setCatchUpMs(-1).mergeFrom(answer).clearReplicas();
    leader().stream()
        .flatMap(leader -> leader.getReplicasList().stream())
        .filter(replica -> replica.getNodeId().equals(id))
        .forEach(replica -> ReplicaFields.merge(replica, known));
    return known;
  }
}
