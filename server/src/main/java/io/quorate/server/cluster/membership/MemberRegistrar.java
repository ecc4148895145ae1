package io.quorate.server.cluster.membership;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command.RegisterNode;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.ClusterRegistry;
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each member's entry in the replicated registry consistent with that member's configuration.
 * A member whose entry is out of date sends a Hello request to the leader, and the leader proposes
 * the update, so no write has to be forwarded.
 */
public final class MemberRegistrar {
  private static final String WITNESS = "witness";

  private final Replicator replicator;
  private final ClusterRegistry registry;
  private final CommandProposer proposals;
  private final PeerHealth health;
  private final Supplier<Identity> self;

  public MemberRegistrar(
      Replicator replicator,
      ClusterRegistry registry,
      CommandProposer proposals,
      PeerHealth health,
      Supplier<Identity> self) {
    this.replicator = replicator;
    this.registry = registry;
    this.proposals = proposals;
    this.health = health;
    this.self = self;
  }

  /**
   * Returns whether this node's registry entry matches its configuration, and starts an update if
   * it does not. Called periodically on every node. Blocks for up to one second.
   */
  boolean syncOwnEntry() {
    Identity identity = self.get();
    if (isCurrent(identity)) {
      return true;
    }
    Leadership leadership = replicator.leadership();
    Membership membership = replicator.membership();
    if (leadership.ready()) {
      return register(identity).isDone();
    }
    if (leadership.leader().isEmpty()) {
      // If this node's address has changed, its peers cannot reach it, so announce the new address
      // to every known peer. Do so even if the member registry is empty: after a crash,
      // registrations that were not flushed are reapplied only once there is a leader.
      health.announceSelf(
          Stream.concat(
              identity.getInitialMembersList().stream()
                  .map(member -> member.substring(member.indexOf('=') + 1)),
              membership.peers().stream().map(PeerAddress::grpc)));
      return false;
    }
    // Send this node's details directly to the leader, because only the leader can update the
    // member registry. The leader's address may still be unknown while the registry is being
    // populated.
    membership.peer(leadership.leader()).map(PeerAddress::grpc).ifPresent(health::hello);
    return false;
  }

  /**
   * Handles a Hello request. If this node is the leader and the sender is a member whose registry
   * entry is out of date, proposes a new entry.
   */
  public void onHello(Identity from) {
    if (replicator.leadership().ready()
        && replicator.membership().peer(from.getNodeId()).isPresent()
        && !isCurrent(from)) {
      // A failed registration can be ignored, because the peer keeps announcing itself until it is
      // registered.
      var _ = register(from);
    }
  }

  /**
   * Proposes adding or updating the peer in the replicated member registry. A registered peer keeps
   * its intended role, and a new peer gets the role from its configuration. The witness role is an
   * exception: it always follows the configuration, which may have changed between the peer's
   * registration and its first startup in the cluster.
   */
  CompletableFuture<AppliedCommand> register(Identity peer) {
    RegisterNode known = registry.nodes().get(peer.getNodeId());
    return register(
        peer,
        known == null || !agreesOnWitnessRole(known, peer)
            ? peer.getIntendedRole()
            : known.intendedRole());
  }

  private static boolean agreesOnWitnessRole(RegisterNode known, Identity peer) {
    return known.intendedRole().equals(WITNESS) == peer.getIntendedRole().equals(WITNESS);
  }

  /**
   * Proposes a log entry that registers the peer as a cluster member with the given intended role
   * (voter, learner or witness).
   */
  CompletableFuture<AppliedCommand> register(Identity peer, String intended) {
    return proposals.propose(
        new RegisterNode(
            peer.getNodeId(),
            peer.getName(),
            peer.getGrpc(),
            peer.getRaft(),
            peer.getHttp(),
            peer.getVersion(),
            intended,
            replicator.membership().peer(peer.getNodeId()).isEmpty()));
  }

  /**
   * Clears the {@code joining} flag in the member registry for every peer that is now in the Raft
   * configuration. If such a peer later leaves the configuration, it is then treated as removed
   * rather than as still joining.
   */
  void recordMembers(Deadline deadline) {
    Membership membership = replicator.membership();
    for (RegisterNode entry : registry.nodes().values()) {
      if (entry.joining() && membership.peer(entry.id()).isPresent()) {
        BlockingWaits.result(
            proposals.propose(with(entry, entry.intendedRole(), false)),
            deadline,
            Outcome.UNKNOWN,
            "recording that " + entry.name() + " is a member");
      }
    }
  }

  /**
   * Sets the intended role of these members, except witnesses, to voter. They may previously have
   * been non-voting replicas of a primary.
   */
  void recordIntendedVoters(Collection<String> members, Deadline deadline) {
    for (String voter : members) {
      if (isWitness(voter)) {
        continue;
      }
      setIntendedRole(voter, "voter")
          .ifPresent(proposal ->
              BlockingWaits.result(
                  proposal, deadline, Outcome.UNKNOWN, "recording the intended voters"));
    }
  }

  /**
   * Proposes changing a peer's intended role to {@code voter} or {@code learner}. Returns empty if
   * the peer already has that role or is not registered.
   *
   * @throws RequestException if the peer is a witness, whose role cannot change
   */
  Optional<CompletableFuture<AppliedCommand>> setIntendedRole(String id, String intended) {
    requireNotWitness(id);
    return entry(id)
        .filter(entry -> !entry.intendedRole().equals(intended))
        .map(entry -> proposals.propose(with(entry, intended, entry.joining())));
  }

  /** Throws if the member is a witness. A witness stores no data, so its role cannot be changed. */
  void requireNotWitness(String id) {
    if (isWitness(id)) {
      throw RequestException.refused(
          entry(id).orElseThrow().name()
              + " is a witness and has no data, so its role cannot be changed; to remove it, run"
              + " `quorate node remove`");
    }
  }

  private static RegisterNode with(RegisterNode entry, String intended, boolean joining) {
    return new RegisterNode(
        entry.id(),
        entry.name(),
        entry.grpc(),
        entry.raft(),
        entry.http(),
        entry.version(),
        intended,
        joining);
  }

  /** Returns whether the ID belongs to a former member that was removed or replaced. */
  boolean isRemoved(String id) {
    return registry.isRemoved(id);
  }

  Optional<RegisterNode> entry(String id) {
    return Optional.ofNullable(registry.nodes().get(id));
  }

  Stream<RegisterNode> entries() {
    return registry.nodes().values().stream();
  }

  boolean isIntendedLearner(String id) {
    return entry(id).filter(entry -> entry.intendedRole().equals("learner")).isPresent();
  }

  boolean isIntendedVoter(String id) {
    // If the cluster has an appointed primary, its replicas never vote, regardless of their
    // registered role.
    return !replicator.commitPolicy().hasPrimary()
        && entry(id)
            .filter(entry -> List.of("voter", WITNESS).contains(entry.intendedRole()))
            .isPresent();
  }

  private boolean isWitness(String id) {
    return entry(id).filter(entry -> entry.intendedRole().equals(WITNESS)).isPresent();
  }

  /**
   * Throws {@code RequestException} if the peer is a witness (a voter without data) that cannot be
   * admitted. A witness is rejected if the cluster holds no elections, or if too few members with
   * data would be left to become the leader.
   */
  void checkWitness(Identity peer) {
    if (!peer.getIntendedRole().equals(WITNESS)) {
      return;
    }
    if (replicator.commitPolicy().hasPrimary()) {
      throw RequestException.refused(
          "a witness is only useful in elections, but this cluster has an appointed primary; enable"
              + " elections with `quorate replication auto-failover on`");
    }
    for (RegisterNode entry : registry.nodes().values()) {
      boolean sameName = entry.name().equals(peer.getName());
      if (isWitness(entry.id()) && !sameName) {
        throw RequestException.refused(
            "%s is already the witness of this cluster, and only one is allowed; run `quorate node remove %s` first"
                .formatted(entry.name(), entry.name()));
      }
      if (!isWitness(entry.id()) && sameName && !entry.id().equals(peer.getNodeId())) {
        throw RequestException.refused(
            "%s is a member with data and cannot be replaced by a witness; give the witness another name"
                .formatted(entry.name()));
      }
    }
  }

  private boolean isCurrent(Identity peer) {
    @Nullable RegisterNode entry = registry.nodes().get(peer.getNodeId());
    return entry != null
        && agreesOnWitnessRole(entry, peer)
        && entry.name().equals(peer.getName())
        && entry.grpc().equals(peer.getGrpc())
        && entry.raft().equals(peer.getRaft())
        && entry.http().equals(peer.getHttp())
        && entry.version().equals(peer.getVersion());
  }
}
