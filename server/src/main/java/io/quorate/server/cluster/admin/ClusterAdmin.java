package io.quorate.server.cluster.admin;

import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.RemoteCluster;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Every call of cluster.proto, on any node. Blocks: called on virtual threads. */
public final class ClusterAdmin implements ClusterApi {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterAdmin.class);

  private final Replicator replicator;
  private final StatusService status;
  private final ElectionRecorder elections;
  private final LeadershipTransfer handover;
  private final DrainState drain;
  private final MembershipAdmin members;
  private final RemoteCluster remote;
  private final BiFunction<ScrubRequest, Set<String>, ScrubReport> scrub;
  private final LeaderForwarder forwarding;

  public ClusterAdmin(
      Replicator replicator,
      StatusService status,
      ElectionRecorder elections,
      LeadershipTransfer handover,
      DrainState drain,
      MembershipAdmin members,
      RemoteCluster remote,
      BiFunction<ScrubRequest, Set<String>, ScrubReport> scrub) {
    this.replicator = replicator;
    this.status = status;
    this.elections = elections;
    this.handover = handover;
    this.drain = drain;
    this.members = members;
    this.remote = remote;
    this.scrub = scrub;
    this.forwarding = new LeaderForwarder(replicator);
  }

  @Override
  public CompletableFuture<ClusterStatus> status(StatusRequest request, RequestContext call) {
    return status.cluster(call.deadline());
  }

  @Override
  public CompletableFuture<NodeStatus> localStatus(StatusRequest request, RequestContext call) {
    return done(status.local());
  }

  @Override
  public CompletableFuture<ElectionList> elections(ElectionsRequest request, RequestContext call) {
    return done(elections.elections(request.getLimit()));
  }

  @Override
  public CompletableFuture<OkToStopReply> okToStop(NodeRequest request, RequestContext call) {
    return status.okToStop(request.getNode(), call.deadline());
  }

  @Override
  public CompletableFuture<LeaderChange> transferLeadership(
      TransferRequest request, RequestContext call) {
    String by = call.caller().name();
    TransferRequest marked = request.toBuilder().setForwarded(true).setBy(by).build();
    return done(
        forwarding.onLeader(
            call,
            () -> transfer(request, call),
            address -> remote.transferLeadership(address, marked, call.deadline())));
  }

  private LeaderChange transfer(TransferRequest request, RequestContext call) {
    PeerAddress target = find(request.getTarget());
    if (!isSelf(target)) {
      return handover.to(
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
    String by = call.caller().name();
    StepDownRequest marked = request.toBuilder().setForwarded(true).setBy(by).build();
    return done(
        forwarding.onLeader(
            call,
            () ->
                handover.stepDown(
                    // A client of 0.1 says "step-down".
                    orElse(request.getTrigger(), "step_down").replace('-', '_'),
                    by,
                    call.deadline()),
            address -> remote.stepDown(address, marked, call.deadline())));
  }

  @Override
  public CompletableFuture<MembershipReply> addNode(AddNodeRequest request, RequestContext call) {
    String as = orElse(request.getAs(), "voter");
    if (!as.equals("voter") && !as.equals("learner")) {
      throw RequestException.invalid("a node can be added as voter or learner; found " + as);
    }
    String by = call.caller().name();
    AddNodeRequest marked = request.toBuilder().setForwarded(true).setBy(by).build();
    return done(
        forwarding.onLeader(
            call,
            () -> {
              LOG.info("{} is to be added as {}, asked by {}", request.getAddress(), as, by);
              return members.add(request.getAddress(), as, call.deadline());
            },
            address -> remote.addNode(address, marked, call.deadline())));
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

  /** A method of {@link RemoteCluster}. */
  private interface There {
    CompletableFuture<MembershipReply> call(String address, NodeRequest request, Deadline deadline);
  }

  /** A leader that is itself to lose its vote first hands over, and the next one does the rest. */
  private CompletableFuture<MembershipReply> change(
      NodeRequest request,
      RequestContext call,
      String what,
      Function<Deadline, MembershipReply> here,
      There there) {
    Deadline deadline = call.deadline();
    String by = call.caller().name();
    NodeRequest marked = request.toBuilder().setForwarded(true).setBy(by).build();
    return done(
        forwarding.onLeader(
            call,
            () -> {
              LOG.info("{} {}, asked by {}", what, request.getNode(), by);
              if (what.equals("promote") || !isSelf(find(request.getNode()))) {
                return here.apply(deadline);
              }
              handover.stepDown(what, by, deadline);
              Waits.until(() -> !replicator.leadership().leader().isEmpty(), deadline);
              return forwarding.to(
                  forwarding.leaderAddress(),
                  deadline,
                  address -> there.call(address, marked, deadline));
            },
            address -> there.call(address, marked, deadline)));
  }

  /** Goes to the node that is meant, not to the leader: draining is that node's own state. */
  @Override
  public CompletableFuture<MembershipReply> drainNode(NodeRequest request, RequestContext call) {
    PeerAddress node = find(request.getNode());
    String by = call.caller().name();
    if (!isSelf(node)) {
      if (call.caller().isNode()) {
        throw RequestException.refused(
            "this is "
                + replicator.membership().nameOf(replicator.self())
                + ", not "
                + node.name());
      }
      NodeRequest marked = request.toBuilder().setForwarded(true).setBy(by).build();
      return done(
          forwarding.to(
              node.grpc(),
              call.deadline(),
              address -> remote.drainNode(address, marked, call.deadline())));
    }
    long start = System.nanoTime();
    if (request.getUndo()) {
      drain.end();
    } else {
      drain.begin(by, call.deadline());
    }
    Membership membership = replicator.membership();
    return done(
        MembershipReply.newBuilder()
            .setNode(node.name())
            .addAllVoters(membership.voters().stream().map(membership::nameOf).sorted().toList())
            .addAllLearners(
                membership.learners().stream().map(membership::nameOf).sorted().toList())
            .setTookMs((System.nanoTime() - start) / 1_000_000)
            .setMessage(
                request.getUndo()
                    ? node.name() + " may lead again"
                    : node.name()
                        + " does not lead and will not while another can, until undone or"
                        + " restarted")
            .build());
  }

  @Override
  public CompletableFuture<ScrubReport> scrub(ScrubRequest request, RequestContext call) {
    ScrubRequest marked = request.toBuilder().setForwarded(true).build();
    return done(
        forwarding.onLeader(
            call,
            () -> scrub.apply(request, compared(request.getNode())),
            address -> remote.scrub(address, marked, call.deadline())));
  }

  /** That node and this one, which leads; or all. */
  private Set<String> compared(String node) {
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

  private static <T> CompletableFuture<T> done(T value) {
    return CompletableFuture.completedFuture(value);
  }
}
