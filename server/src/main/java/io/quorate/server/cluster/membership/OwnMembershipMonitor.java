package io.quorate.server.cluster.membership;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.DiscoveryClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks periodically, while this node has no contact with a leader, that the cluster still lists
 * it as a member. Runs on its own virtual thread.
 *
 * <p>A node that is not listed sends a new join request. The leader that admitted it may have
 * failed before adding it to the configuration, or the node may have crashed while catching up,
 * with only part of the log. The node cannot tell whether it was removed instead. The leader can,
 * and in that case its response makes the node stop serving.
 */
public final class OwnMembershipMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OwnMembershipMonitor.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final Duration LEADER_CONTACT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);

  private final NodeProfile profile;
  private final Replicator replicator;
  private final PeerHealth health;
  private final DiscoveryClient client;
  private final Supplier<Identity> self;
  private final Thread thread =
      NodeThreads.virtual().name("quorate-own-membership").unstarted(this::run);
  private final LogMessageDeduplicator logDeduplicator = new LogMessageDeduplicator();
  private final Consumer<String> removalListener;
  // This flag need not be volatile, because only the monitor thread accesses it.
  private boolean stopped;

  public OwnMembershipMonitor(
      NodeProfile profile,
      Replicator replicator,
      PeerHealth health,
      DiscoveryClient client,
      Supplier<Identity> self,
      Consumer<String> removalListener) {
    this.profile = profile;
    this.replicator = replicator;
    this.health = health;
    this.client = client;
    this.self = self;
    this.removalListener = removalListener;
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!stopped) {
        Thread.sleep(CHECK_INTERVAL);
        check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Checks once whether the cluster still lists this node as a member. Blocks for up to one second
   * per unresponsive node.
   */
  void check() {
    boolean leadsOthers = replicator.leadsAllMembers() && !replicator.otherMemberIds().isEmpty();
    if (leadsOthers || (!isAwaitingFirstEntry() && hasLeaderContact())) {
      logDeduplicator.clear();
      return;
    }
    Optional<HelloReply> member = findMemberWithLeader();
    boolean listed =
        member
            .map(response ->
                GroupSpec.of(response.getSelf().getGroup()).peer(replicator.self()).isPresent())
            .orElse(true);
    if (listed) {
      logDeduplicator.clear();
    } else {
      requestJoin(member.orElseThrow().getLeaderGrpc());
    }
  }

  /**
   * Returns whether this node has recently heard from a leader. Knowing a leader's ID is not
   * enough, because a learner never starts elections and so remembers its last leader even after
   * that leader has been replaced.
   */
  private boolean hasLeaderContact() {
    return !replicator.leadership().leader().isEmpty()
        && replicator
            .sinceLeaderContact()
            .filter(
                since -> since.compareTo(replicator.unresponsiveAfter(LEADER_CONTACT_TIMEOUT)) < 0)
            .isPresent();
  }

  /**
   * Returns whether this node is a non-voter that has received no log entries. That suggests that
   * the leader failed before adding this node to the Raft configuration. The local copy of the
   * configuration is no evidence either way, because at startup it always lists this node as a
   * learner. A commit index of 0 counts as no entries, because Ratis treats the first entry of an
   * empty log as committed.
   */
  private boolean isAwaitingFirstEntry() {
    return !replicator.membership().voters().contains(replicator.self())
        && replicator.commitIndex() <= 0;
  }

  /**
   * Queries the other members and returns the discovery response of one that knows the current
   * leader, or empty if none does.
   */
  private Optional<HelloReply> findMemberWithLeader() {
    Set<String> addresses = new LinkedHashSet<>(profile.initialMembers().values());
    replicator.membership().peers().stream().map(PeerAddress::grpc).forEach(addresses::add);
    addresses.remove(profile.grpc());
    for (String address : addresses) {
      Optional<HelloReply> response =
          health
              .hello(address)
              .filter(reply -> !reply.getLeaderGrpc().isEmpty())
              .filter(
                  reply -> reply.getSelf().getGroup().getGroupId().equals(replicator.groupId()));
      if (response.isPresent()) {
        return response;
      }
    }
    return Optional.empty();
  }

  private void requestJoin(String leader) {
    JoinRequest request = JoinRequest.newBuilder().setFrom(self.get()).build();

    try {
      JoinReply reply = client.join(leader, request, JOIN_TIMEOUT).join();
      if (reply.getRemoved()) {
        stopped = true;
        String reason = reply.getError().getMessage();
        LOG.warn("{} ({}) is no longer serving: {}", profile.name(), replicator.self(), reason);
        removalListener.accept(reason);
      } else if (reply.hasError()) {
        logOnce(leader + " rejected this node's join request: " + reply.getError().getMessage());
      } else {
        logOnce("this node is not a member yet; sent a join request to " + leader);
      }
    } catch (CompletionException | CancellationException e) {
      logOnce(leader + " did not respond to this node's join request: " + e.getMessage());
    }
  }

  private void logOnce(String message) {
    if (logDeduplicator.shouldLog(profile.name(), message)) {
      LOG.info("{}", message);
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
