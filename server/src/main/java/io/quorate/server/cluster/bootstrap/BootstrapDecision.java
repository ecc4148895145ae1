package io.quorate.server.cluster.bootstrap;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.NodeIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a node that looks for its group does next. {@link #decide} is a pure function of what the
 * node is and what others answered.
 */
public sealed interface BootstrapDecision {
  /** Start in this group, of which this node is a peer. */
  record Enter(GroupSpec group) implements BootstrapDecision {}

  /** Found the cluster with these voters: this node is the one that may, and all are ready. */
  record Found(List<GroupSpec.Member> voters) implements BootstrapDecision {
    public Found {
      voters = List.copyOf(voters);
    }
  }

  /** The cluster exists without this node: ask to be admitted, the leader first. */
  record AskToJoin(List<String> addresses) implements BootstrapDecision {
    public AskToJoin {
      addresses = List.copyOf(addresses);
    }
  }

  /** Ask again later. */
  record Wait(String reason) implements BootstrapDecision {}

  /** It can never work as it is configured. */
  record Fail(String reason) implements BootstrapDecision {}

  /**
   * {@code answers}: initial member → its answer to our Hello, and that of a member that invited
   * this node; silent ones are absent, this node itself too.
   */
  static BootstrapDecision decide(
      NodeProfile profile, NodeIdentity self, Map<String, HelloReply> answers) {
    Optional<GroupSpec> formed = self.formed();
    if (formed.isPresent()) {
      return new Enter(formed.get());
    }
    return misfit(profile, answers)
        .<BootstrapDecision>map(Fail::new)
        .or(() -> existing(self, answers))
        .orElseGet(() -> founding(profile, self, answers));
  }

  private static Optional<String> misfit(NodeProfile profile, Map<String, HelloReply> answers) {
    for (Map.Entry<String, HelloReply> answer : answers.entrySet()) {
      Identity other = answer.getValue().getSelf();
      String configured = profile.initialMembers().get(answer.getKey());
      if (configured == null) {
        continue; // it invited this node, and is of this cluster
      }
      boolean nameless = profile.isNameless(answer.getKey());
      String at = nameless ? "the node at " + configured : answer.getKey() + " at " + configured;
      if (other.getProtocol() != NodeProfile.PROTOCOL) {
        return Optional.of(
            at
                + " speaks node protocol "
                + other.getProtocol()
                + ", this node "
                + NodeProfile.PROTOCOL
                + "; run versions that fit");
      }
      if (!other.getCluster().equals(profile.cluster())) {
        return Optional.of(
            at
                + " belongs to cluster \""
                + other.getCluster()
                + "\", this node is configured for \""
                + profile.cluster()
                + "\"; correct cluster or members");
      }
      if (nameless) {
        continue; // whatever its name, and that of others
      }
      if (!other.getName().equals(answer.getKey())) {
        return Optional.of(
            "members has "
                + at
                + ", but the node there is named "
                + other.getName()
                + "; correct members");
      }
      if (profile.isInitialMember()
          && !other.hasGroup()
          && !other.getInitialMembersList().equals(profile.memberList())) {
        return Optional.of(
            "the nodes that found a cluster must be configured with the same initial members: this"
                + " node has "
                + profile.memberList()
                + ", "
                + at
                + " has "
                + other.getInitialMembersList()
                + "; correct members");
      }
    }
    return Optional.empty();
  }

  private static Optional<BootstrapDecision> existing(
      NodeIdentity self, Map<String, HelloReply> answers) {
    List<HelloReply> members =
        answers.values().stream().filter(answer -> answer.getSelf().hasGroup()).toList();
    if (members.isEmpty()) {
      return Optional.empty();
    }
    for (HelloReply member : members) {
      GroupSpec group = GroupSpec.of(member.getSelf().getGroup());
      if (group.peer(self.nodeId()).isPresent()) {
        return Optional.of(new Enter(group));
      }
    }
    return Optional.of(
        new AskToJoin(
            Stream.concat(
                    members.stream()
                        .map(HelloReply::getLeaderGrpc)
                        .filter(leader -> !leader.isEmpty()),
                    members.stream().map(member -> member.getSelf().getGrpc()))
                .distinct()
                .toList()));
  }

  private static BootstrapDecision founding(
      NodeProfile profile, NodeIdentity self, Map<String, HelloReply> answers) {
    if (profile.initialMembers().isEmpty()) {
      return new Wait(
          "the configuration names no members, so this node waits to be added to a cluster: quorate"
              + " node add %s. (To found a cluster of this node alone, set members to %s=%s)"
                  .formatted(profile.grpc(), profile.name(), profile.grpc()));
    }
    if (profile.initialMembers().keySet().stream().anyMatch(profile::isNameless)) {
      return new Wait(
          (answers.isEmpty() ? "nobody answers at " : "there is no cluster yet at ")
              + String.join(", ", profile.initialMembers().keySet())
              + ". This node joins the cluster there once there is one; start its primary, or"
              + " correct replication.primary_address");
    }
    if (!profile.isInitialMember()) {
      return new Wait(
          (answers.isEmpty()
                  ? "none of the members answers: "
                  : "the members have no cluster yet: ")
              + profile.memberList()
              + ". This node joins their cluster once there is one; start them, or correct"
              + " members");
    }
    if (!profile.allowBootstrap()) {
      return new Wait(
          "the data directory is empty and membership.allow_bootstrap is false, so this node is"
              + " waiting to join the existing cluster. Start a member that has the data, or"
              + " restore a backup. To create a new, empty cluster, set membership.allow_bootstrap"
              + " to true");
    }
    List<String> lost = new ArrayList<>();
    List<String> silent = new ArrayList<>();
    List<GroupSpec.Member> voters = new ArrayList<>();
    for (Map.Entry<String, String> member : profile.initialMembers().entrySet()) {
      String name = member.getKey();
      HelloReply answer = answers.get(name);
      if (name.equals(profile.name())) {
        voters.add(GroupSpec.Member.of(profile.address(self.nodeId()), true));
        if (self.rejoins()) {
          lost.add(name);
        }
      } else if (answer == null) {
        silent.add(name + " (" + member.getValue() + ")");
      } else {
        Identity other = answer.getSelf();
        voters.add(
            new GroupSpec.Member(
                other.getNodeId(), name, other.getGrpc(), other.getRaft(), other.getHttp(), true));
        if (other.getRejoins()) {
          lost.add(name);
        }
      }
    }
    return ready(profile, lost, silent)
        .<BootstrapDecision>map(Wait::new)
        .orElseGet(() -> new Found(voters));
  }

  private static Optional<String> ready(
      NodeProfile profile, List<String> lost, List<String> silent) {
    if (!silent.isEmpty()) {
      return Optional.of("waiting for " + String.join(", ", silent));
    }
    if (!lost.isEmpty()) {
      return Optional.of(
          "no member has the cluster's data, and "
              + String.join(", ", lost)
              + " had it once and lost the log: an empty cluster is not founded over it. Start a"
              + " member that has the data, restore a backup, or move the data directories aside"
              + " (they may hold the last copy) to bootstrap a new cluster");
    }
    String founder = profile.initialMembers().firstKey();
    return founder.equals(profile.name())
        ? Optional.empty()
        : Optional.of("waiting for " + founder + " to found the cluster");
  }
}
