package io.quorate.server.api;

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
import java.util.concurrent.CompletableFuture;

/**
 * What cluster.proto offers, on any node: it forwards to the leader what only the leader can do.
 * Failures are RequestExceptions. May block: called on virtual threads.
 */
public interface ClusterApi {
  CompletableFuture<ClusterStatus> status(StatusRequest request, RequestContext call);

  CompletableFuture<NodeStatus> localStatus(StatusRequest request, RequestContext call);

  CompletableFuture<LeaderChange> transferLeadership(TransferRequest request, RequestContext call);

  CompletableFuture<LeaderChange> stepDown(StepDownRequest request, RequestContext call);

  CompletableFuture<ElectionList> elections(ElectionsRequest request, RequestContext call);

  CompletableFuture<MembershipReply> addNode(AddNodeRequest request, RequestContext call);

  CompletableFuture<MembershipReply> removeNode(NodeRequest request, RequestContext call);

  CompletableFuture<MembershipReply> promoteNode(NodeRequest request, RequestContext call);

  CompletableFuture<MembershipReply> demoteNode(NodeRequest request, RequestContext call);

  CompletableFuture<MembershipReply> drainNode(NodeRequest request, RequestContext call);

  CompletableFuture<OkToStopReply> okToStop(NodeRequest request, RequestContext call);

  CompletableFuture<ScrubReport> scrub(ScrubRequest request, RequestContext call);
}
