package io.quorate.server.cluster.admin;

import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.DemoteNodeRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.OkToStopRequest;
import io.quorate.proto.v1.PromoteNodeRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.LeaderIsolation;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the administrative calls on leadership, membership and scrubs, once they have reached
 * the member that must serve them. Thread-safe; the methods block.
 *
 * @param startScrub starts a scrub of the members with the given IDs
 * @param lastScrub supplies the report of the current or the last scrub
 */
public record ClusterAdmin(
    Replicator replicator,
    StatusService status,
    LeadershipTransfer leadershipTransfer,
    LeaderIsolation isolation,
    DrainState drainState,
    MembershipAdmin members,
    Function<Set<String>, ScrubReport> startScrub,
    Supplier<ScrubReport> lastScrub) {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterAdmin.class);

  /** Reports that the leader has stepped down, so that its successor must serve the request. */
  public static final class SteppedDownException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  public OkToStopReply okToStop(OkToStopRequest request, RequestContext call) {
    return status.okToStop(request.getNode(), call.deadline()).join();
  }

  public LeaderChange transfer(TransferRequest request, RequestContext call) {
    PeerAddress target = find(request.getNode());
    if (!isSelf(target)) {
      return leadershipTransfer.transferTo(
          target, "transfer", call.caller().requester(), call.deadline());
    }
    return LeaderChange.newBuilder()
        .setLeader(target.name())
        .setPrevious(target.name())
        .setTerm(replicator.leadership().term())
        .build();
  }

  public LeaderChange stepDown(RequestContext call) {
    return leadershipTransfer.stepDown("step_down", call.caller().requester(), call.deadline());
  }

  public IsolateLeaderReply isolate(IsolateLeaderRequest request, RequestContext call) {
    Deadline deadline = call.deadline();
    return isolation.isolate(
        request, call.caller().requester(), () -> status.cluster(deadline).join(), deadline);
  }

  /** Returns the role that the request gives the new member. */
  public static String roleOf(AddNodeRequest request) {
    return request.getRole().isEmpty() ? "voter" : request.getRole();
  }

  public MembershipReply add(AddNodeRequest request, RequestContext call) {
    String role = roleOf(request);
    if (!Set.of("voter", "learner", "standby", "witness").contains(role)) {
      throw RequestException.invalid(
          "a node can be added as voter, learner, standby or witness; found " + role);
    }
    String address = request.getAddress();
    LOG.info("adding {} as a {}, requested by {}", address, role, call.caller().requester());
    return members.add(address, role, call.deadline());
  }

  public MembershipReply remove(RemoveNodeRequest request, RequestContext call) {
    PeerAddress node = prepare("remove", request.getNode(), call);
    return members.remove(node, request.getForce(), call.deadline());
  }

  public MembershipReply demote(DemoteNodeRequest request, RequestContext call) {
    PeerAddress node = prepare("demote", request.getNode(), call);
    return members.demote(node, request.getForce(), call.deadline());
  }

  public MembershipReply promote(PromoteNodeRequest request, RequestContext call) {
    LOG.info("promote {}, requested by {}", request.getNode(), call.caller().requester());
    return members.promote(find(request.getNode()), call.deadline());
  }

  /**
   * Returns the member to remove or demote.
   *
   * @throws SteppedDownException if that is this leader, once it has transferred leadership
   */
  private PeerAddress prepare(String action, String name, RequestContext call) {
    LOG.info("{} {}, requested by {}", action, name, call.caller().requester());
    PeerAddress node = find(name);
    if (!isSelf(node)) {
      return node;
    }
    try {
      leadershipTransfer.stepDown(action, call.caller().requester(), call.deadline());
    } catch (RequestException e) {
      // A transfer that timed out may have taken effect since.
      if (replicator.leadership().isLeader() || call.deadline().isPast()) {
        throw e;
      }
    }
    throw new SteppedDownException();
  }

  /** Makes this node give up and avoid leadership. The drain flag is local to each node. */
  public MembershipReply drain(RequestContext call) {
    long start = System.nanoTime();
    drainState.begin(call.caller().requester(), call.deadline());
    return replyAboutSelf(
        start,
        " is drained: it is not the leader and will avoid leadership while another voter is"
            + " eligible, until the drain is undone or the node restarts");
  }

  public MembershipReply undrain() {
    long start = System.nanoTime();
    drainState.undo();
    return replyAboutSelf(start, " is eligible for leadership again");
  }

  private MembershipReply replyAboutSelf(long startNanos, String result) {
    String name = replicator.membership().nameOf(replicator.self());
    return members.reply(name, startNanos, name + result);
  }

  /** Compares a node with this leader, or all members if the name is empty or the leader's. */
  public ScrubReport scrub(String node) {
    return startScrub.apply(
        node.isEmpty() || isSelf(find(node))
            ? replicator.membership().peers().stream()
                .map(PeerAddress::id)
                .collect(Collectors.toUnmodifiableSet())
            : Set.of(replicator.self(), find(node).id()));
  }

  private PeerAddress find(String node) {
    return StatusService.member(replicator.membership(), node);
  }

  private boolean isSelf(PeerAddress peer) {
    return peer.id().equals(replicator.self());
  }
}
