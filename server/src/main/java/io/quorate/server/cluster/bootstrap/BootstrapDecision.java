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
 * The next step for a starting node that is looking for its Raft group. {@link #decide} computes it
 * as a pure function of the node's configuration and identity and the other nodes' Hello responses.
 */
public sealed interface BootstrapDecision {
  /** The decision to start in the given Raft group, which already lists this node as a member. */
  record Enter(GroupSpec group) implements BootstrapDecision {}

  /**
   * The decision to bootstrap a new cluster with the given voters. Only the designated bootstrap
   * node makes this decision, once all initial members are ready.
   */
  record Create(List<GroupSpec.Member> voters) implements BootstrapDecision {
    public Create {
      voters = List.copyOf(voters);
    }
  }

  /**
   * The cluster exists but does not list this node. The node sends a join request to these
   * addresses, starting with the leader's.
   */
  record AskToJoin(List<String> addresses) implements BootstrapDecision {
    public AskToJoin {
      addresses = List.copyOf(addresses);
    }
  }

  /**
   * The decision to wait and query the other members again, because their responses do not yet show
   * which cluster this node belongs to.
   */
  record Wait(String reason) implements BootstrapDecision {}

  /** The decision to abort startup, because the configuration cannot work. */
  record Fail(String reason) implements BootstrapDecision {}

  /**
   * Decides the next step of a starting node.
   *
   * @param replies the Hello responses of the initial members, keyed by name, and of any member
   *     that invited this node; unresponsive members and this node itself are absent
   */
  static BootstrapDecision decide(
      NodeProfile profile, NodeIdentity self, Map<String, HelloReply> replies) {
    Optional<GroupSpec> formed = self.enteredGroup();
    if (formed.isPresent()) {
      return new Enter(formed.get());
    }
    return findMismatch(profile, replies)
        .<BootstrapDecision>map(Fail::new)
        .or(() -> decideForExistingCluster(self, replies))
        .orElseGet(() -> decideForNewCluster(profile, self, replies));
  }

  private static Optional<String> findMismatch(
      NodeProfile profile, Map<String, HelloReply> replies) {
    for (Map.Entry<String, HelloReply> reply : replies.entrySet()) {
      Identity other = reply.getValue().getSelf();
      String configured = profile.initialMembers().get(reply.getKey());
      if (configured == null) {
        // This reply is from a member that invited this node to join and is not in the
        // configuration. Its cluster name was checked when the invitation arrived.
        continue;
      }
      boolean nameless = profile.isNameless(reply.getKey());
      String description =
          nameless ? "the node at " + configured : reply.getKey() + " at " + configured;
      if (other.getProtocol() != NodeProfile.PROTOCOL) {
        return Optional.of(
            description
                + " uses node protocol "
                + other.getProtocol()
                + ", but this node uses "
                + NodeProfile.PROTOCOL
                + "; use compatible versions");
      }
      if (!other.getCluster().equals(profile.cluster())) {
        return Optional.of(
            description
                + " belongs to cluster \""
                + other.getCluster()
                + "\", but this node is configured for \""
                + profile.cluster()
                + "\"; correct the cluster or members setting");
      }
      if (nameless) {
        // The configuration lists this member only by address, so there is no name to compare.
        continue;
      }
      if (!other.getName().equals(reply.getKey())) {
        return Optional.of(
            "the members setting lists "
                + description
                + ", but the node there is named "
                + other.getName()
                + "; correct the members setting");
      }
      if (profile.isInitialMember()
          && !other.hasGroup()
          && !other.getInitialMembersList().equals(profile.memberList())) {
        return Optional.of(
            "all nodes that bootstrap a cluster must be configured with the same initial members:"
                + " this node has "
                + profile.memberList()
                + ", but "
                + description
                + " has "
                + other.getInitialMembersList()
                + "; correct the members setting");
      }
    }
    return Optional.empty();
  }

  private static Optional<BootstrapDecision> decideForExistingCluster(
      NodeIdentity self, Map<String, HelloReply> replies) {
    List<HelloReply> members =
        replies.values().stream().filter(reply -> reply.getSelf().hasGroup()).toList();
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

  private static BootstrapDecision decideForNewCluster(
      NodeProfile profile, NodeIdentity self, Map<String, HelloReply> replies) {
    if (profile.initialMembers().isEmpty()) {
      return new Wait(
          "no members are configured, so this node is waiting to be added to a cluster with `quorate node add %s`. To bootstrap a single-node cluster instead, set members to %s=%s"
              .formatted(profile.grpc(), profile.name(), profile.grpc()));
    }
    if (profile.initialMembers().keySet().stream().anyMatch(profile::isNameless)) {
      return new Wait(
          (replies.isEmpty() ? "no response from " : "there is no cluster yet at ")
              + String.join(", ", profile.initialMembers().keySet())
              + ". This node will join that cluster once it exists; start its primary, or correct"
              + " replication.primary_address");
    }
    if (!profile.isInitialMember()) {
      return new Wait(
          (replies.isEmpty()
                  ? "none of the members is responding: "
                  : "the members have not formed a cluster yet: ")
              + profile.memberList()
              + ". This node will join their cluster once it exists; start them, or correct the"
              + " members setting");
    }
    if (!profile.allowBootstrap()) {
      return new Wait(
          "the data directory is empty and membership.allow_bootstrap is false, so this node is"
              + " waiting to join the existing cluster. Start a member that has the data, or"
              + " restore a backup. To create a new, empty cluster, set membership.allow_bootstrap"
              + " to true");
    }
    List<String> lostLog = new ArrayList<>();
    List<String> unresponsive = new ArrayList<>();
    List<GroupSpec.Member> voters = new ArrayList<>();
    for (Map.Entry<String, String> member : profile.initialMembers().entrySet()) {
      String name = member.getKey();
      HelloReply reply = replies.get(name);
      if (name.equals(profile.name())) {
        voters.add(GroupSpec.Member.of(profile.address(self.nodeId()), true));
        if (self.isRejoining()) {
          lostLog.add(name);
        }
      } else if (reply == null) {
        unresponsive.add(name + " (" + member.getValue() + ")");
      } else {
        Identity other = reply.getSelf();
        voters.add(
            new GroupSpec.Member(
                other.getNodeId(), name, other.getGrpc(), other.getRaft(), other.getHttp(), true));
        if (other.getRejoins()) {
          lostLog.add(name);
        }
      }
    }
    return reasonToWait(profile, lostLog, unresponsive)
        .<BootstrapDecision>map(Wait::new)
        .orElseGet(() -> new Create(voters));
  }

  private static Optional<String> reasonToWait(
      NodeProfile profile, List<String> lostLog, List<String> unresponsive) {
    if (!unresponsive.isEmpty()) {
      return Optional.of("waiting for " + String.join(", ", unresponsive));
    }
    if (!lostLog.isEmpty()) {
      return Optional.of(
          "no member has the cluster's data, and "
              + String.join(", ", lostLog)
              + " previously had it but lost the log; refusing to bootstrap an empty cluster in its"
              + " place. Start a member that has the data, restore a backup, or move the data"
              + " directories aside (they may hold the last copy) to bootstrap a new cluster");
    }
    String bootstrapNode = profile.initialMembers().firstKey();
    return bootstrapNode.equals(profile.name())
        ? Optional.empty()
        : Optional.of("waiting for " + bootstrapNode + " to bootstrap the cluster");
  }
}
