package io.quorate.server.api;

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
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The cluster administration calls of cluster.proto and the HTTP API. Any node accepts them, and
 * forwards those that require the leader. Failures are reported as {@link RequestException}. The
 * methods may block and are called on virtual threads.
 */
public interface ClusterApi {
  CompletableFuture<ClusterStatus> status(StatusRequest request, RequestContext context);

  CompletableFuture<NodeStatus> localStatus(StatusRequest request, RequestContext context);

  CompletableFuture<LeaderChange> transferLeadership(
      TransferRequest request, RequestContext context);

  CompletableFuture<LeaderChange> stepDown(StepDownRequest request, RequestContext context);

  CompletableFuture<IsolateLeaderReply> isolateLeader(
      IsolateLeaderRequest request, RequestContext context);

  CompletableFuture<ElectionList> elections(ElectionsRequest request, RequestContext context);

  CompletableFuture<MembershipReply> addNode(AddNodeRequest request, RequestContext context);

  CompletableFuture<MembershipReply> removeNode(NodeRequest request, RequestContext context);

  CompletableFuture<MembershipReply> promoteNode(NodeRequest request, RequestContext context);

  CompletableFuture<MembershipReply> demoteNode(NodeRequest request, RequestContext context);

  CompletableFuture<MembershipReply> drainNode(NodeRequest request, RequestContext context);

  CompletableFuture<OkToStopReply> okToStop(NodeRequest request, RequestContext context);

  CompletableFuture<ScrubReport> scrub(ScrubRequest request, RequestContext context);

  /** Returns the throughput and latency of the requests that completed within the window. */
  CompletableFuture<ClusterActivity> activity(Duration window, RequestContext context);

  LoadApi load();

  /** Asks another member, given by name or ID, for its own status on behalf of the caller. */
  CompletableFuture<NodeStatus> memberStatus(String member, RequestContext context);

  /** Asks another member for its rolled-back writes on behalf of the caller. */
  CompletableFuture<RollbackReply> memberRollbacks(
      String member, RollbackRequest request, RequestContext context);
}
