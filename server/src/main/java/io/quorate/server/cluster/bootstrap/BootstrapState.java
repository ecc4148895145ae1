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
 * Synchronizes a starting node's choice of Raft group with its responses to other nodes' Hello
 * (discovery) requests. Thread-safe.
 *
 * <p>Suppose that a peer is wiped and restarted, and this node tells the restarted peer that it has
 * no group. A delayed response from before the wipe must not then make this node enter the peer's
 * obsolete group. One lock covers both responding and entering a group to prevent this race. See
 * the package documentation.
 */
public final class BootstrapState {
  /**
   * Another node's response to a Hello (discovery) request. The logical time at which the request
   * was sent is kept so that outdated responses can be detected.
   */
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
   * node has not entered one. In the empty case, the method also records the caller's node ID. If
   * the caller was wiped, this lets the node ignore delayed responses that refer to the caller's
   * previous ID.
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
   * Records an incoming connection from a member of another cluster. That peer expects a fellow
   * member at this address, which suggests that this node used to be that member and has lost its
   * disk.
   *
   * @param groupId the peer's Raft group ID; this may be this node's own group if the group is not
   *     open yet
   * @param address the peer's gRPC address, or empty if the peer did not send it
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

  /**
   * Returns the gRPC address of the member that most recently invited this node to join its
   * cluster.
   */
  Optional<String> inviter() {
    return Optional.ofNullable(inviter);
  }

  /**
   * Returns the current value of this node's logical clock. The caller stores the value with each
   * discovery request, so that outdated responses can be detected later.
   */
  synchronized long logicalTime() {
    return clock;
  }

  /**
   * Decides whether this starting node should enter, bootstrap, join or wait for a Raft group,
   * based on the other nodes' discovery responses. Outdated responses are ignored. To enter or
   * bootstrap a group, the method persists the group and returns {@code Enter}.
   */
  synchronized BootstrapDecision decide(Map<String, TimedReply> responses) {
    Map<String, HelloReply> current = new HashMap<>();
    responses.forEach((name, response) -> {
      if (!isOutdated(name, response)) {
        current.put(name, response.reply());
      }
    });
    return switch (BootstrapDecision.decide(profile, identity, current)) {
      case BootstrapDecision.Create(var voters) -> enter(profile.newGroup(groupIds.get(), voters));
      case BootstrapDecision.Enter(var group) -> enter(group);
      case BootstrapDecision other -> other;
    };
  }

  private BootstrapDecision enter(GroupSpec group) {
    // Persist the configured member list before the Raft group. The list stays valid even if
    // persisting the group fails.
    identity.recordInitialMembers(profile.memberListWithoutOwnAddress());
    identity.enter(group);
    return new BootstrapDecision.Enter(group);
  }

  /**
   * Returns whether a discovery response may describe a node whose data directory has since been
   * wiped. A wiped node comes back with the same name and a new ID. The response is therefore
   * outdated if the responder, or a member of its Raft group, contacted this node with a new ID
   * after the request was sent.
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
