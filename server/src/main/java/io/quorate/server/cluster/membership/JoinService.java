package io.quorate.server.cluster.membership;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers peers that ask to be admitted. The leader checks that the peer is who and where it says,
 * and that no living node has its name; then it tells the peer the group with it as a learner, and
 * the {@link MembershipReconciler} adds it once it has started. Asking again is harmless and
 * answers the same.
 */
public final class JoinService {
  private static final Logger LOG = LoggerFactory.getLogger(JoinService.class);
  private static final Duration LIMIT = Duration.ofSeconds(4);

  private final NodeProfile profile;
  private final Replicator replicator;
  private final PeerHealth health;
  private final Registration registration;
  private final MembershipReconciler steward;
  private final Executor threads;
  private final LogDeduplicator said = new LogDeduplicator();

  public JoinService(
      NodeProfile profile,
      Replicator replicator,
      PeerHealth health,
      Registration registration,
      MembershipReconciler steward,
      Executor threads) {
    this.profile = profile;
    this.replicator = replicator;
    this.health = health;
    this.registration = registration;
    this.steward = steward;
    this.threads = threads;
  }

  /** Never fails: a refusal is the reply's error. {@code threads} may block. */
  public CompletableFuture<JoinReply> join(JoinRequest request) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            JoinReply reply = admit(request.getFrom());
            said.forget(request.getFrom().getNodeId());
            return reply;
          } catch (RequestException e) {
            if (said.isNews(request.getFrom().getNodeId(), String.valueOf(e.getMessage()))) {
              LOG.info("{} is not admitted: {}", request.getFrom().getName(), e.getMessage());
            }
            return JoinReply.newBuilder().setError(e.error()).build();
          }
        },
        threads);
  }

  /** Why a node that was a member cannot be one again as it is. */
  static String removed(String name) {
    return name
        + " was removed from the cluster or replaced; to add it again, move its data directory"
        + " aside";
  }

  private JoinReply admit(Identity peer) {
    if (peer.getProtocol() != NodeProfile.PROTOCOL) {
      throw RequestException.refused(
          "node protocol "
              + NodeProfile.PROTOCOL
              + " is spoken here, "
              + peer.getName()
              + " speaks "
              + peer.getProtocol()
              + "; run versions that fit");
    }
    if (!peer.getCluster().equals(profile.cluster())) {
      throw RequestException.refused(
          "this is cluster \""
              + profile.cluster()
              + "\", "
              + peer.getName()
              + " is configured for \""
              + peer.getCluster()
              + "\"; correct cluster or members there");
    }
    Reconfiguration.requireLeader(replicator);
    if (VersionMonitor.of(peer) < steward.entryVersion()) {
      throw RequestException.refused(
          "the log has entries of version "
              + steward.entryVersion()
              + ", "
              + peer.getName()
              + " applies none above version "
              + VersionMonitor.of(peer)
              + "; upgrade it");
    }
    Membership membership = replicator.membership();
    PeerAddress address = address(peer);
    if (membership.peer(peer.getNodeId()).isEmpty()) {
      if (registration.isRemoved(peer.getNodeId())) {
        return JoinReply.newBuilder()
            .setRemoved(true)
            .setError(RequestException.refused(removed(peer.getName())).error())
            .build();
      }
      registration.checkVotes(peer);
      checkIdentity(peer);
      checkPlace(replicator, peer, health);
      steward.expect(address);
      Waits.result(
          registration.put(peer),
          Deadline.after(LIMIT),
          Outcome.UNKNOWN,
          "registering " + peer.getName());
    }
    return JoinReply.newBuilder().setGroup(prospective(membership, address).toProto()).build();
  }

  private void checkIdentity(Identity peer) {
    Optional<HelloReply> answer = health.hello(peer.getGrpc());
    if (answer.isEmpty()) {
      throw RequestException.refused(
          "nobody answers at "
              + peer.getGrpc()
              + ", the address that "
              + peer.getName()
              + " gives as its own; correct advertise_host there, or open the port");
    }
    if (!answer.get().getSelf().getNodeId().equals(peer.getNodeId())) {
      throw RequestException.refused(
          peer.getGrpc()
              + " is answered by "
              + answer.get().getSelf().getName()
              + " ("
              + answer.get().getSelf().getNodeId()
              + "), not by "
              + peer.getName()
              + " ("
              + peer.getNodeId()
              + "); correct advertise_host there");
    }
  }

  /** Throws RequestException unless the members whose place the peer would take may go. */
  static void checkPlace(Replicator replicator, Identity peer, PeerHealth health) {
    for (PeerAddress other : replicator.membership().peers()) {
      if (other.name().equals(peer.getName())) {
        health
            .keepsPlace(other)
            .ifPresent(
                why -> {
                  throw RequestException.refused(why);
                });
      }
    }
    var _ = LearnerRemoval.replacedBy(replicator, health, address(peer));
  }

  private GroupSpec prospective(Membership membership, PeerAddress peer) {
    GroupSpec group = replicator.origin().with(membership);
    return membership.peer(peer.id()).isPresent() ? group : group.withLearner(peer);
  }

  private static PeerAddress address(Identity peer) {
    return new PeerAddress(
        peer.getNodeId(), peer.getName(), peer.getGrpc(), peer.getRaft(), peer.getHttp());
  }
}
