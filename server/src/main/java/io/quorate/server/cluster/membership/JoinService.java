package io.quorate.server.cluster.membership;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles join requests from new nodes. Requests are idempotent.
 *
 * <p>The leader verifies the node's identity and address, and checks that no live member has the
 * same name. It then returns the group with the new node listed as a learner. {@link
 * MembershipReconciler} adds the node to the Raft configuration once the node has started.
 */
public final class JoinService {
  private static final Logger LOG = LoggerFactory.getLogger(JoinService.class);
  private static final Duration REGISTRATION_TIMEOUT = Duration.ofSeconds(4);

  /**
   * How long a new node that is waiting to replace a member stays in status reports after its last
   * join request.
   */
  private static final Duration WAITING_TIMEOUT = Duration.ofSeconds(30);

  private final NodeProfile profile;
  private final Replicator replicator;
  private final PeerHealth health;
  private final MemberRegistrar registration;
  private final MembershipReconciler reconciler;
  private final Predicate<String> isUser;
  private final Executor threads;
  private final LogMessageDeduplicator logDeduplicator = new LogMessageDeduplicator();

  /**
   * The new nodes that are waiting to replace an existing member of the same name, keyed by node
   * ID.
   */
  private final Map<String, WaitingReplacement> waiting = new ConcurrentHashMap<>();

  private record WaitingReplacement(String description, Deadline expiry) {}

  public JoinService(
      NodeProfile profile,
      Replicator replicator,
      PeerHealth health,
      MemberRegistrar registration,
      MembershipReconciler reconciler,
      Predicate<String> isUser,
      Executor threads) {
    this.profile = profile;
    this.replicator = replicator;
    this.health = health;
    this.registration = registration;
    this.reconciler = reconciler;
    this.isUser = isUser;
    this.threads = threads;
  }

  /**
   * Handles a join request on the executor, where it may block. A rejection is returned in the
   * reply's error field instead of failing the future.
   */
  public CompletableFuture<JoinReply> join(JoinRequest request) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            JoinReply reply = admit(request.getFrom());
            logDeduplicator.forget(request.getFrom().getNodeId());
            return reply;
          } catch (RequestException e) {
            if (logDeduplicator.shouldLog(
                request.getFrom().getNodeId(), String.valueOf(e.getMessage()))) {
              LOG.info(
                  "rejected the join request from {}: {}",
                  request.getFrom().getName(),
                  e.getMessage());
            }
            return JoinReply.newBuilder().setError(e.error()).build();
          }
        },
        threads);
  }

  /** Returns the error message for a removed member that tries to rejoin with its old identity. */
  static String removedMessage(String name) {
    return name
        + " was removed from the cluster or replaced; to add it again, move its data directory"
        + " aside";
  }

  private JoinReply admit(Identity peer) {
    if (peer.getProtocol() != NodeProfile.PROTOCOL) {
      throw RequestException.refused(
          "this node uses node protocol "
              + NodeProfile.PROTOCOL
              + ", but "
              + peer.getName()
              + " uses "
              + peer.getProtocol()
              + "; use compatible versions");
    }
    if (!peer.getCluster().equals(profile.cluster())) {
      throw RequestException.refused(
          "this is cluster \""
              + profile.cluster()
              + "\", but "
              + peer.getName()
              + " is configured for \""
              + peer.getCluster()
              + "\"; correct the cluster or members setting on that node");
    }
    MembershipChanger.requireLeader(replicator);
    if (peer.getEntryVersion() < reconciler.entryVersion()) {
      throw RequestException.refused(
          "the log has entries of version "
              + reconciler.entryVersion()
              + ", but "
              + peer.getName()
              + " supports only up to version "
              + peer.getEntryVersion()
              + "; upgrade it");
    }
    Membership membership = replicator.membership();
    PeerAddress address = PeerAddress.of(peer);
    if (membership.peer(peer.getNodeId()).isEmpty()) {
      if (registration.isRemoved(peer.getNodeId())) {
        return JoinReply.newBuilder()
            .setRemoved(true)
            .setError(RequestException.refused(removedMessage(peer.getName())).error())
            .build();
      }
      // A member that already shares its name with a user must remain replaceable.
      if (isUser.test(peer.getName())
          && membership.peers().stream().noneMatch(other -> other.name().equals(peer.getName()))) {
        throw RequestException.refused(
            peer.getName() + " is the name of a user; change node.name, or delete the user");
      }
      registration.checkWitness(peer);
      checkIdentity(peer);
      checkReplacementOrWait(peer);
      reconciler.expect(address);
      BlockingWaits.result(
          registration.register(peer),
          Deadline.after(REGISTRATION_TIMEOUT),
          Outcome.UNKNOWN,
          "registering " + peer.getName());
    }
    return JoinReply.newBuilder().setGroup(prospectiveGroup(membership, address).toProto()).build();
  }

  private void checkReplacementOrWait(Identity peer) {
    try {
      checkReplacement(replicator, peer, health);
      waiting.remove(peer.getNodeId());
    } catch (RequestException e) {
      String description =
          "a new node %s at %s is waiting to join: %s"
              .formatted(peer.getName(), peer.getGrpc(), e.getMessage());
      waiting.put(
          peer.getNodeId(), new WaitingReplacement(description, Deadline.after(WAITING_TIMEOUT)));
      throw e;
    }
  }

  /**
   * Returns a status message for each new node that recently tried to replace a member of the same
   * name and had to wait. Thread-safe.
   */
  public List<String> waitingReplacements() {
    waiting.values().removeIf(node -> !node.expiry().remaining().isPositive());
    return waiting.values().stream().map(WaitingReplacement::description).sorted().toList();
  }

  private void checkIdentity(Identity peer) {
    Optional<HelloReply> reply = health.hello(peer.getGrpc());
    if (reply.isEmpty()) {
      throw RequestException.refused(
          "no response from "
              + peer.getGrpc()
              + ", the advertised address of "
              + peer.getName()
              + "; correct advertise_host on that node, or open the port");
    }
    if (!reply.get().getSelf().getNodeId().equals(peer.getNodeId())) {
      throw RequestException.refused(
          peer.getGrpc()
              + " belongs to "
              + reply.get().getSelf().getName()
              + " ("
              + reply.get().getSelf().getNodeId()
              + "), not to "
              + peer.getName()
              + " ("
              + peer.getNodeId()
              + "); correct advertise_host on the joining node");
    }
  }

  /**
   * Throws {@code RequestException} if the peer would replace an existing member that cannot be
   * replaced safely yet.
   */
  static void checkReplacement(Replicator replicator, Identity peer, PeerHealth health) {
    for (PeerAddress other : replicator.membership().peers()) {
      if (other.name().equals(peer.getName())) {
        health
            .replacementBlocker(other)
            .ifPresent(reason -> {
              throw RequestException.refused(reason);
            });
      }
    }
    var _ = LearnerRemovalCheck.replacedBy(replicator, health, PeerAddress.of(peer));
  }

  private GroupSpec prospectiveGroup(Membership membership, PeerAddress peer) {
    GroupSpec group = replicator.origin().with(membership);
    return membership.peer(peer.id()).isPresent() ? group : group.withLearner(peer);
  }
}
