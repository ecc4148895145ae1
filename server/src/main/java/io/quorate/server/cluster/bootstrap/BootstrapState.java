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
 * What this node belongs to, and the one lock under which it answers "I belong to nothing" and
 * under which it enters a group: an answer that was given before a restart of its sender cannot
 * undo a promise given since. See the package's note.
 */
public final class BootstrapState {
  /** An answer and when, on this node's count of events, its question was asked. */
  record Heard(HelloReply reply, long asked) {}

  private final NodeProfile profile;
  private final NodeIdentity identity;
  private final Supplier<String> groupIds;

  /**
   * Name → identities that greeted us under it while we belonged to nothing → when each did so
   * first.
   */
  @GuardedBy("this")
  private final Map<String, Map<String, Long>> greetings = new HashMap<>();

  @GuardedBy("this")
  private long events;

  private volatile @Nullable String host;
  private volatile @Nullable String stranger;

  public BootstrapState(NodeProfile profile, NodeIdentity identity) {
    this(profile, identity, () -> UUID.randomUUID().toString());
  }

  BootstrapState(NodeProfile profile, NodeIdentity identity, Supplier<String> groupIds) {
    this.profile = profile;
    this.identity = identity;
    this.groupIds = groupIds;
  }

  /**
   * What to answer this caller: the group entered, or nothing, which holds off any older group that
   * its name stood for.
   */
  public synchronized Optional<GroupSpec> answer(Identity from) {
    if (identity.formed().isEmpty()) {
      greetings
          .computeIfAbsent(from.getName(), name -> new HashMap<>())
          .computeIfAbsent(from.getNodeId(), id -> ++events);
    }
    return identity.formed();
  }

  /** A member of a cluster that is to have this node asks it to join. */
  void invite(Identity from) {
    if (from.getCluster().equals(profile.cluster()) && from.getProtocol() == NodeProfile.PROTOCOL) {
      host = from.getGrpc();
    }
  }

  /**
   * A member of a cluster that this node is not in dials it, at the address of one of its members:
   * this node was that member, and has lost its disk.
   *
   * @param groupId of that cluster; this node's own while it is not open
   * @param address of the caller; empty = not said
   */
  public void dialledBy(String groupId, String address) {
    Optional<GroupSpec> formed = identity.formed();
    if (address.isEmpty() || formed.filter(own -> own.groupId().equals(groupId)).isPresent()) {
      return;
    }
    if (formed.isPresent()) {
      stranger = address;
    } else if (profile.foundsAlone() || !profile.isInitialMember()) {
      host = address;
    }
  }

  /** Who has dialled this node since it is in a group, for another one. */
  Optional<String> stranger() {
    return Optional.ofNullable(stranger);
  }

  /** The gRPC address of the member that invited this node last. */
  Optional<String> host() {
    return Optional.ofNullable(host);
  }

  /** The count to remember with a question that is asked now. */
  synchronized long asking() {
    return events;
  }

  /**
   * Decides on what was heard and, if that is to enter or found a group, does so durably: then the
   * answer is Enter.
   */
  synchronized BootstrapDecision decide(Map<String, Heard> heard) {
    Map<String, HelloReply> current = new HashMap<>();
    heard.forEach(
        (name, answer) -> {
          if (!isOutdated(name, answer)) {
            current.put(name, answer.reply());
          }
        });
    return switch (BootstrapDecision.decide(profile, identity, current)) {
      case BootstrapDecision.Found(var voters) -> enter(new GroupSpec(groupIds.get(), 1, voters));
      case BootstrapDecision.Enter(var group) -> enter(group);
      case BootstrapDecision other -> other;
    };
  }

  private BootstrapDecision enter(GroupSpec group) {
    identity.settle(profile.companions()); // first: it is true whether the group is entered or not
    identity.enter(group);
    return new BootstrapDecision.Enter(group);
  }

  /**
   * Another identity greeted us first after the question, under the name of the one that answered
   * or of a member of its group: what the answer says may be gone since.
   */
  @GuardedBy("this")
  private boolean isOutdated(String name, Heard answer) {
    Identity self = answer.reply().getSelf();
    if (self.hasGroup()) {
      for (GroupSpec.Member peer : GroupSpec.of(self.getGroup()).peers()) {
        if (isReplaced(peer.name(), peer.id(), answer.asked())) {
          return true;
        }
      }
    }
    return isReplaced(name, self.getNodeId(), answer.asked());
  }

  @GuardedBy("this")
  private boolean isReplaced(String name, String nodeId, long since) {
    return greetings.getOrDefault(name, Map.of()).entrySet().stream()
        .anyMatch(greeting -> !greeting.getKey().equals(nodeId) && greeting.getValue() > since);
  }
}
