package io.quorate.server.peer;

import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.Deadline;
import java.util.concurrent.CompletableFuture;

/**
 * A client for the Cluster service of another node, identified by its gRPC address. If that node
 * returns an error, the future fails with the corresponding {@code RequestException}.
 */
public interface PeerAdminClient {
  CompletableFuture<LeaderChange> transferLeadership(
      String address, TransferRequest request, Deadline deadline);

  CompletableFuture<LeaderChange> stepDown(
      String address, StepDownRequest request, Deadline deadline);

  CompletableFuture<IsolateLeaderReply> isolateLeader(
      String address, IsolateLeaderRequest request, Deadline deadline);

  CompletableFuture<MembershipReply> addNode(
      String address, AddNodeRequest request, Deadline deadline);

  CompletableFuture<MembershipReply> removeNode(
      String address, NodeRequest request, Deadline deadline);

  CompletableFuture<MembershipReply> promoteNode(
      String address, NodeRequest request, Deadline deadline);

  CompletableFuture<MembershipReply> demoteNode(
      String address, NodeRequest request, Deadline deadline);

  CompletableFuture<MembershipReply> drainNode(
      String address, NodeRequest request, Deadline deadline);

  CompletableFuture<ScrubReport> scrub(String address, ScrubRequest request, Deadline deadline);

  CompletableFuture<NodeStatus> localStatus(String address, Deadline deadline);

  CompletableFuture<RollbackReply> rollbacks(
      String address, RollbackRequest request, Deadline deadline);
}
