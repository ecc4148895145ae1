package io.quorate.server.cluster.membership;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command.RegisterNode;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.ClusterRegistry;
import io.quorate.server.cluster.Proposals;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps every member's entry in the replicated registry equal to its configuration. A member that
 * finds its own entry wrong tells the leader by greeting it, and the leader logs what members greet
 * it with: so no write has to be forwarded.
 */
public final class Registration {
  private static final String WITNESS = "witness";

  private final Replicator replicator;
  private final ClusterRegistry registry;
  private final Proposals proposals;
  private final PeerHealth health;
  private final Supplier<Identity> self;
  private final BooleanSupplier hasPrimary;

  /**
   * @param hasPrimary whether this group is led by one primary, which nobody elects
   */
  public Registration(
      Replicator replicator,
      ClusterRegistry registry,
      Proposals proposals,
      PeerHealth health,
      Supplier<Identity> self,
      BooleanSupplier hasPrimary) {
    this.replicator = replicator;
    this.registry = registry;
    this.proposals = proposals;
    this.health = health;
    this.self = self;
    this.hasPrimary = hasPrimary;
  }

  /**
   * Whether this node's own entry is as configured; if not, sees to it. Blocks up to a second. On
   * every node, now and then.
   */
  boolean settle() {
    Identity identity = self.get();
    if (isCurrent(identity)) {
      return true;
    }
    Leadership leadership = replicator.leadership();
    Membership membership = replicator.membership();
    if (leadership.ready()) {
      return put(identity).isDone();
    }
    if (leadership.leader().isEmpty()) {
      // It may have moved, and then nobody calls it: it tells all, wherever they may be. Also when
      // its registry is empty: what was not flushed before a crash is known again once a leader is.
      health.greet(
          Stream.concat(
              identity.getInitialMembersList().stream()
                  .map(member -> member.substring(member.indexOf('=') + 1)),
              membership.peers().stream().map(PeerAddress::grpc)));
      return false;
    }
    // Not every address is known while registries are being filled: whoever answers passes nothing
    // on, the leader takes it.
    membership.peer(leadership.leader()).map(PeerAddress::grpc).ifPresent(health::hello);
    return false;
  }

  /**
   * A node greeted this one. If this one leads and that one is a member whose entry is wrong, the
   * entry is replaced.
   */
  public void greeted(Identity from) {
    if (replicator.leadership().ready()
        && replicator.membership().peer(from.getNodeId()).isPresent()
        && !isCurrent(from)) {
      // If it is not logged, the peer greets again.
      var _ = put(from);
    }
  }

  /**
   * Logs the entry of a peer; its intention is the registered one, or if there is none what its
   * configuration says. Whether it has data it knows best: it may have been configured anew between
   * its registration and its first start in the group.
   */
  CompletableFuture<AppliedCommand> put(Identity peer) {
    RegisterNode known = registry.nodes().get(peer.getNodeId());
    return put(
        peer, known == null || !isAlike(known, peer) ? peer.getIntended() : known.intended());
  }

  private static boolean isAlike(RegisterNode known, Identity peer) {
    return known.intended().equals(WITNESS) == peer.getIntended().equals(WITNESS);
  }

  /** Logs the entry of a peer with the operator's intention. */
  CompletableFuture<AppliedCommand> put(Identity peer, String intended) {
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
   * Logs of every entry that its peer is a member by now, where it does not say so: whoever leaves
   * later is then known to have been one.
   */
  void recordMembers(Deadline deadline) {
    Membership membership = replicator.membership();
    for (RegisterNode entry : registry.nodes().values()) {
      if (entry.joining() && membership.peer(entry.id()).isPresent()) {
        Waits.result(
            proposals.propose(with(entry, entry.intended(), false)),
            deadline,
            Outcome.UNKNOWN,
            "recording that " + entry.name() + " is a member");
      }
    }
  }

  /** Logs that these members are meant to vote: they may have been replicas of a primary. */
  void recordVotes(Collection<String> members, Deadline deadline) {
    for (String voter : members) {
      if (isWitness(voter)) {
        continue;
      }
      intend(voter, "voter")
          .ifPresent(
              logged ->
                  Waits.result(logged, deadline, Outcome.UNKNOWN, "recording who has a vote"));
    }
  }

  /**
   * Logs that the registered peer is meant to be {@code voter} or {@code learner} from now on;
   * empty when it is so or not registered.
   *
   * @throws RequestException it is a witness, and stays one
   */
  Optional<CompletableFuture<AppliedCommand>> intend(String id, String intended) {
    if (isWitness(id)) {
      throw RequestException.refused(
          entry(id).orElseThrow().name()
              + " is a witness: it has no data, so it votes or is removed (quorate node remove)");
    }
    return entry(id)
        .filter(entry -> !entry.intended().equals(intended))
        .map(entry -> proposals.propose(with(entry, intended, entry.joining())));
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

  /** Whether this id was a member and was removed or replaced. */
  boolean isRemoved(String id) {
    return registry.isRemoved(id);
  }

  Optional<RegisterNode> entry(String id) {
    return Optional.ofNullable(registry.nodes().get(id));
  }

  Stream<RegisterNode> entries() {
    return registry.nodes().values().stream();
  }

  boolean isMeantToLearn(String id) {
    return entry(id).filter(entry -> entry.intended().equals("learner")).isPresent();
  }

  boolean isMeantToVote(String id) {
    return !hasPrimary.getAsBoolean() // else the others follow it
        && entry(id)
            .filter(entry -> List.of("voter", WITNESS).contains(entry.intended()))
            .isPresent();
  }

  private boolean isWitness(String id) {
    return entry(id).filter(entry -> entry.intended().equals(WITNESS)).isPresent();
  }

  /**
   * Throws RequestException when it is a witness, and nobody votes, or too few would have data to
   * lead.
   */
  void checkVotes(Identity peer) {
    if (!peer.getIntended().equals(WITNESS)) {
      return;
    }
    if (hasPrimary.getAsBoolean()) {
      throw RequestException.refused(
          "a witness votes, and this cluster has a primary that nobody elects: quorate replication"
              + " auto-failover on lets the members vote");
    }
    for (RegisterNode entry : registry.nodes().values()) {
      boolean namesake = entry.name().equals(peer.getName());
      if (isWitness(entry.id()) && !namesake) {
        throw RequestException.refused(
            "%s is the witness of this cluster, which has one at most: quorate node remove %s first"
                .formatted(entry.name(), entry.name()));
      }
      if (!isWitness(entry.id()) && namesake && !entry.id().equals(peer.getNodeId())) {
        throw RequestException.refused(
            "%s is a node with data, whose place a witness cannot take: give the witness another name"
                .formatted(entry.name()));
      }
    }
  }

  private boolean isCurrent(Identity peer) {
    @Nullable RegisterNode entry = registry.nodes().get(peer.getNodeId());
    return entry != null
        && isAlike(entry, peer)
        && entry.name().equals(peer.getName())
        && entry.grpc().equals(peer.getGrpc())
        && entry.raft().equals(peer.getRaft())
        && entry.http().equals(peer.getHttp())
        && entry.version().equals(peer.getVersion());
  }
}
