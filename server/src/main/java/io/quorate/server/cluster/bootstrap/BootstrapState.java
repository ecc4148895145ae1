package io.quorate.server.cluster.bootstrap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.NodeIdentity;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Guards this node's decision to enter a Raft group. Thread-safe.
 *
 * <p>One lock covers both responding to Hello with "no group" and entering a group. This ensures
 * that a delayed response from a node that has since been wiped cannot make this node enter an
 * obsolete group after it has told that node's replacement that it has none. See the package
 * documentation.
 */
public final class BootstrapState {
  /** A Hello response, with the value of this node's logical clock when the request was sent. */
  record TimedReply(HelloReply reply, long sentAt) {}

  private final NodeProfile profile;
  private final NodeIdentity identity;
  private final Supplier<String> groupIds;

  /**
   * The logical time at which each node first sent this node a Hello (discovery) request, while
   * this node had no group. The map is keyed by node name and then by node ID, because a wiped node
   * keeps its name but gets a new ID.
   */
  @GuardedBy("this")
  private final Map<String, Map<String, Long>> firstHelloTimes = new HashMap<>();

  @GuardedBy("this")
  private long clock;

  private volatile @Nullable String inviter;
  private volatile @Nullable String foreignPeer;

  public BootstrapState(NodeProfile profile, NodeIdentity identity) {
    this(profile, identity, () -> UUID.randomUUID().toString());
  }

  BootstrapState(NodeProfile profile, NodeIdentity identity, Supplier<String> groupIds) {
    this.profile = profile;
    this.identity = identity;
    this.groupIds = groupIds;
  }

  /**
   * Returns the Raft group to report in response to a Hello (discovery) request, or empty if this
   * node has not entered one. In the empty case, responses to this node's own earlier requests
   * become invalid if they involve a previous node ID with the caller's name, because that node has
   * since been wiped.
   */
  public synchronized Optional<GroupSpec> onHello(Identity from) {
    if (identity.enteredGroup().isEmpty()) {
      firstHelloTimes
          .computeIfAbsent(from.getName(), name -> new HashMap<>())
          .computeIfAbsent(from.getNodeId(), id -> ++clock);
    }
    return identity.enteredGroup();
  }

  /**
   * Records an invitation to join the sender's cluster, provided that the cluster name and protocol
   * version match.
   */
  void invite(Identity from) {
    if (from.getCluster().equals(profile.cluster()) && from.getProtocol() == NodeProfile.PROTOCOL) {
      inviter = from.getGrpc();
    }
  }

  /**
   * Records an incoming peer connection from a cluster that this node is not in. The caller expects
   * one of its members at this address, which suggests that this node was that member and has lost
   * its disk.
   *
   * @param groupId the caller's group ID; this may be this node's own group while that is not open
   *     yet
   * @param address the caller's gRPC address, or empty if the caller did not send it
   */
  public void onPeerConnected(String groupId, String address) {
    Optional<GroupSpec> formed = identity.enteredGroup();
    if (address.isEmpty() || formed.filter(own -> own.groupId().equals(groupId)).isPresent()) {
      return;
    }
    if (formed.isPresent()) {
      foreignPeer = address;
    } else if (profile.bootstrapsAlone() || !profile.isInitialMember()) {
      inviter = address;
    }
  }

  /**
   * Returns the address of the most recent peer that connected as a member of a different Raft
   * group, after this node had entered its own group.
   */
  Optional<String> foreignPeer() {
    return Optional.ofNullable(foreignPeer);
  }

  /** Returns the gRPC address of the member that most recently invited this node. */
  Optional<String> inviter() {
    return Optional.ofNullable(inviter);
  }

  /**
   * Returns the current logical time, which the caller stores with the Hello request that it is
   * about to send.
   */
  synchronized long logicalTime() {
    return clock;
  }

  /**
   * Decides the next step from the responses that are not outdated. If the decision is to enter or
   * bootstrap a group, the method durably records the group and returns {@code Enter}.
   */
  synchronized BootstrapDecision decide(Map<String, TimedReply> responses) {
    Map<String, HelloReply> current = new HashMap<>();
    responses.forEach(
        (name, response) -> {
          if (!isOutdated(name, response)) {
            current.put(name, response.reply());
          }
        });
    return switch (BootstrapDecision.decide(profile, identity, current)) {
      case BootstrapDecision.Create(var voters) -> enter(new GroupSpec(groupIds.get(), 1, voters));
      case BootstrapDecision.Enter(var group) -> enter(group);
      case BootstrapDecision other -> other;
    };
  }

  private BootstrapDecision enter(GroupSpec group) {
    // Record the member list first, because it is correct even if entering the group fails.
    identity.recordInitialMembers(profile.memberListWithoutOwnAddress());
    identity.enter(group);
    return new BootstrapDecision.Enter(group);
  }

  /**
   * Returns whether a response may describe a node that has since been wiped. This is the case if,
   * after the request was sent, a new identity contacted this node under the name of the responder
   * or of a member of the responder's group.
   */
  @GuardedBy("this")
  private boolean isOutdated(String name, TimedReply response) {
    Identity self = response.reply().getSelf();
    if (self.hasGroup()) {
      for (GroupSpec.Member peer : GroupSpec.of(self.getGroup()).peers()) {
        if (isReplaced(peer.name(), peer.id(), response.sentAt())) {
          return true;
        }
      }
    }
    return isReplaced(name, self.getNodeId(), response.sentAt());
  }

  @GuardedBy("this")
  private boolean isReplaced(String name, String nodeId, long since) {
    return firstHelloTimes.getOrDefault(name, Map.of()).entrySet().stream()
        .anyMatch(hello -> !hello.getKey().equals(nodeId) && hello.getValue() > since);
  }
}
