package io.quorate.server.cluster.admin;

import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.LoadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.cluster.election.LeaderIsolation;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.peer.PeerAdminClient;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the cluster administration RPCs defined in cluster.proto. Any node accepts them and
 * forwards them to the leader if necessary. The methods block, so they are called on virtual
 * threads.
 */
public final class ClusterAdmin implements ClusterApi {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterAdmin.class);

  private final Replicator replicator;
  private final StatusService status;
  private final ActivityService activity;
  private final LoadApi load;
  private final ElectionRecorder elections;
  private final LeadershipTransfer leadershipTransfer;
  private final LeaderIsolation isolation;
  private final DrainState drain;
  private final MembershipAdmin members;
  private final PeerAdminClient remote;
  private final BiFunction<ScrubRequest, Set<String>, ScrubReport> scrub;
  private final Authorizer authorizer;
  private final LeaderForwarder forwarder;

  public ClusterAdmin(
      Replicator replicator,
      StatusService status,
      ActivityService activity,
      LoadApi load,
      ElectionRecorder elections,
      LeadershipTransfer leadershipTransfer,
      LeaderIsolation isolation,
      DrainState drain,
      MembershipAdmin members,
      PeerAdminClient remote,
      BiFunction<ScrubRequest, Set<String>, ScrubReport> scrub,
      Authorizer authorizer) {
    this.replicator = replicator;
    this.status = status;
    this.activity = activity;
    this.load = load;
    this.elections = elections;
    this.leadershipTransfer = leadershipTransfer;
    this.isolation = isolation;
    this.drain = drain;
    this.members = members;
    this.remote = remote;
    this.scrub = scrub;
    this.authorizer = authorizer;
    this.forwarder = new LeaderForwarder(replicator, authorizer);
  }

  @Override
  public CompletableFuture<ClusterStatus> status(StatusRequest request, RequestContext call) {
    return status.cluster(call.deadline());
  }

  @Override
  public CompletableFuture<NodeStatus> localStatus(StatusRequest request, RequestContext call) {
    return completed(status.local());
  }

  @Override
  public LoadApi load() {
    return load;
  }

  @Override
  public CompletableFuture<ClusterActivity> activity(Duration window, RequestContext call) {
    return activity.cluster(window, call.deadline());
  }

  @Override
  public CompletableFuture<NodeStatus> memberStatus(String member, RequestContext call) {
    PeerAddress peer = find(member);
    return remote
        .localStatus(peer.grpc(), call.deadline())
        .thenApply(
            status -> {
              if (!status.getNodeId().equals(peer.id())) {
                throw RequestException.unavailable("another node responds at " + peer.grpc());
              }
              return status;
            });
  }

  @Override
  public CompletableFuture<RollbackReply> memberRollbacks(
      String member, RollbackRequest request, RequestContext call) {
    return remote.rollbacks(find(member).grpc(), request, call.deadline());
  }

  @Override
  public CompletableFuture<ElectionList> elections(ElectionsRequest request, RequestContext call) {
    return completed(elections.elections(request.getLimit()));
  }

  @Override
  public CompletableFuture<OkToStopReply> okToStop(NodeRequest request, RequestContext call) {
    return status.okToStop(request.getNode(), call.deadline());
  }

  @Override
  public CompletableFuture<LeaderChange> transferLeadership(
      TransferRequest request, RequestContext call) {
    String requestedBy = call.caller().name();
    TransferRequest forwarded =
        request.toBuilder().setForwarded(true).setRequestedBy(requestedBy).build();
    return completed(
        forwarder.onLeader(
            call,
            CommandText.of("leader", "step-down", "--to", request.getTarget()),
            () -> transfer(request, call),
            address -> remote.transferLeadership(address, forwarded, call.deadline())));
  }

  private LeaderChange transfer(TransferRequest request, RequestContext call) {
    PeerAddress target = find(request.getTarget());
    if (!isSelf(target)) {
      return leadershipTransfer.transferTo(
          target, orElse(request.getTrigger(), "transfer"), call.caller().name(), call.deadline());
    }
    Leadership leadership = replicator.leadership();
    return LeaderChange.newBuilder()
        .setLeader(target.name())
        .setPrevious(target.name())
        .setTerm(leadership.term())
        .build();
  }

  @Override
  public CompletableFuture<LeaderChange> stepDown(StepDownRequest request, RequestContext call) {
    String requestedBy = call.caller().name();
    StepDownRequest forwarded =
        request.toBuilder().setForwarded(true).setRequestedBy(requestedBy).build();
    return completed(
        forwarder.onLeader(
            call,
            "leader step-down",
            () ->
                leadershipTransfer.stepDown(
                    orElse(request.getTrigger(), "step_down"), requestedBy, call.deadline()),
            address -> remote.stepDown(address, forwarded, call.deadline())));
  }

  @Override
  public CompletableFuture<IsolateLeaderReply> isolateLeader(
      IsolateLeaderRequest request, RequestContext call) {
    isolation.validate(request);
    Deadline deadline = call.deadline();
    String requestedBy = call.caller().name();
    IsolateLeaderRequest forwarded =
        request.toBuilder().setForwarded(true).setRequestedBy(requestedBy).build();
    return completed(
        forwarder.onLeader(
            call,
            "leader elect",
            () ->
                isolation.isolate(
                    request, requestedBy, () -> status.cluster(deadline).join(), deadline),
            address -> remote.isolateLeader(address, forwarded, deadline)));
  }

  @Override
  public CompletableFuture<MembershipReply> addNode(AddNodeRequest request, RequestContext call) {
    String role = orElse(request.getRole(), "voter");
    if (!Set.of("voter", "learner", "standby", "witness").contains(role)) {
      throw RequestException.invalid(
          "a node can be added as voter, learner, standby or witness; found " + role);
    }
    isolation.requireNone();
    String requestedBy = call.caller().name();
    AddNodeRequest forwarded =
        request.toBuilder().setForwarded(true).setRequestedBy(requestedBy).build();
    return completed(
        forwarder.onLeader(
            call,
            CommandText.of("node", "add", request.getAddress(), "--as", role),
            () -> {
              LOG.info(
                  "adding {} as a {}, requested by {}", request.getAddress(), role, requestedBy);
              return members.add(request.getAddress(), role, call.deadline());
            },
            address -> remote.addNode(address, forwarded, call.deadline())));
  }

  @Override
  public CompletableFuture<MembershipReply> removeNode(NodeRequest request, RequestContext call) {
    return change(
        request,
        call,
        "remove",
        deadline -> members.remove(find(request.getNode()), request.getForce(), deadline),
        remote::removeNode);
  }

  @Override
  public CompletableFuture<MembershipReply> demoteNode(NodeRequest request, RequestContext call) {
    return change(
        request,
        call,
        "demote",
        deadline -> members.demote(find(request.getNode()), request.getForce(), deadline),
        remote::demoteNode);
  }

  @Override
  public CompletableFuture<MembershipReply> promoteNode(NodeRequest request, RequestContext call) {
    return change(
        request,
        call,
        "promote",
        deadline -> members.promote(find(request.getNode()), deadline),
        remote::promoteNode);
  }

  /** A {@link PeerAdminClient} method that sends a membership request to another node. */
  private interface RemoteCall {
    CompletableFuture<MembershipReply> call(String address, NodeRequest request, Deadline deadline);
  }

  /**
   * Runs a membership change on the leader. If the change removes or demotes the leader itself, the
   * leader first transfers leadership and then forwards the request to its successor.
   */
  private CompletableFuture<MembershipReply> change(
      NodeRequest request,
      RequestContext call,
      String action,
      Function<Deadline, MembershipReply> localCall,
      RemoteCall remoteCall) {
    isolation.requireNone();
    Deadline deadline = call.deadline();
    String requestedBy = call.caller().name();
    NodeRequest forwarded =
        request.toBuilder().setForwarded(true).setRequestedBy(requestedBy).build();
    return completed(
        forwarder.onLeader(
            call,
            CommandText.of("node", action, request.getNode(), request.getForce() ? "--force" : ""),
            () -> {
              LOG.info("{} {}, requested by {}", action, request.getNode(), requestedBy);
              if (action.equals("promote") || !isSelf(find(request.getNode()))) {
                return localCall.apply(deadline);
              }
              try {
                leadershipTransfer.stepDown(action, requestedBy, deadline);
              } catch (RequestException e) {
                // A transfer that timed out may have taken effect since.
                if (replicator.leadership().isLeader() || deadline.isPast()) {
                  throw e;
                }
              }
              BlockingWaits.until(() -> !replicator.leadership().leader().isEmpty(), deadline);
              return forwarder.forwardTo(
                  forwarder.leaderAddress(),
                  deadline,
                  address -> remoteCall.call(address, forwarded, deadline));
            },
            address -> remoteCall.call(address, forwarded, deadline)));
  }

  /**
   * Marks a node as draining, so that the node gives up and avoids leadership, or clears that mark.
   * The request is forwarded to the named node instead of the leader, because the drain flag is
   * local to each node.
   */
  @Override
  public CompletableFuture<MembershipReply> drainNode(NodeRequest request, RequestContext call) {
    PeerAddress node = find(request.getNode());
    String requestedBy = call.caller().name();
    if (!isSelf(node)) {
      if (call.caller().isNode()) {
        throw RequestException.refused(
            "the drain request reached "
                + replicator.membership().nameOf(replicator.self())
                + " instead of "
                + node.name());
      }
      NodeRequest forwarded =
          request.toBuilder().setForwarded(true).setRequestedBy(requestedBy).build();
      return completed(
          forwarder.forwardTo(
              node.grpc(),
              call.deadline(),
              address -> remote.drainNode(address, forwarded, call.deadline())));
    }
    authorizer.confirm(
        call.caller(),
        CommandText.of("node", request.getUndo() ? "undrain" : "drain", node.name()));
    long start = System.nanoTime();
    if (request.getUndo()) {
      drain.undo();
    } else {
      drain.begin(requestedBy, call.deadline());
    }
    return completed(
        members.reply(
            node.name(),
            start,
            request.getUndo()
                ? node.name() + " is eligible for leadership again"
                : node.name()
                    + " is drained: it is not the leader and will avoid leadership while"
                    + " another voter is eligible, until the drain is undone or the node"
                    + " restarts"));
  }

  @Override
  public CompletableFuture<ScrubReport> scrub(ScrubRequest request, RequestContext call) {
    ScrubRequest forwarded = request.toBuilder().setForwarded(true).build();
    return completed(
        forwarder.onLeader(
            call,
            "scrub",
            () -> scrub.apply(request, scrubTargets(request.getNode())),
            address -> remote.scrub(address, forwarded, call.deadline())));
  }

  /**
   * Returns the IDs of the members whose data a scrub should compare. These are the given node and
   * the leader, or all members if {@code node} is empty or names the leader.
   */
  private Set<String> scrubTargets(String node) {
    if (!node.isEmpty() && !isSelf(find(node))) {
      return Set.of(replicator.self(), find(node).id());
    }
    return replicator.membership().peers().stream()
        .map(PeerAddress::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  private PeerAddress find(String node) {
    return StatusService.member(replicator.membership(), node);
  }

  private boolean isSelf(PeerAddress peer) {
    return peer.id().equals(replicator.self());
  }

  private static String orElse(String text, String fallback) {
    return text.isEmpty() ? fallback : text;
  }

  private static <T> CompletableFuture<T> completed(T value) {
    return CompletableFuture.completedFuture(value);
  }
}
