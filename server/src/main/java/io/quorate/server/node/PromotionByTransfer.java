package io.quorate.server.node;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;

/** Serves a promotion request with a leadership transfer, in a cluster that elects its leader. */
final class PromotionByTransfer {
  private PromotionByTransfer() {}

  /**
   * Plans or performs the transfer, for which the leader authorizes the caller again. Blocks.
   *
   * @param target the ID of the new leader, or an empty string for the best candidate
   */
  static PromotionReply run(
      AdminServices node, long epoch, String target, boolean dryRun, RequestContext call) {
    var reply = PromotionReply.newBuilder().setEpoch(epoch);
    if (dryRun) {
      ClusterStatus status = node.status(call.deadline()).join();
      reply.setFrom(status.getLeader()).setTo(successor(status, target));
      reply.setMessage(
          "%s will replace %s as the leader. No acknowledged writes will be lost"
              .formatted(reply.getTo(), reply.getFrom()));
    } else {
      LeaderChange change =
          target.isEmpty()
              ? AdminCallTable.STEP_DOWN.run(node, StepDownRequest.getDefaultInstance(), call)
              : AdminCallTable.TRANSFER_LEADERSHIP.run(
                  node, TransferRequest.newBuilder().setNode(target).build(), call);
      reply.setFrom(change.getPrevious()).setTo(change.getLeader());
      reply.setDone(true).setUnavailableMs(change.getDurationMs());
      reply.setMessage(
          "%s is now the leader. The transfer took %d ms"
              .formatted(reply.getTo(), change.getDurationMs()));
    }
    if (reply.getTo().equals(reply.getFrom())) {
      reply.setMessage(reply.getTo() + " is already the leader");
    }
    return reply.build();
  }

  /** Returns the name of the member that would take over, or throws if there is none. */
  private static String successor(ClusterStatus status, String target) {
    if (target.isEmpty() && status.getSuccessorsCount() > 0) {
      return status.getSuccessors(0);
    }
    String obstacle = "no other voter can become the leader";
    for (NodeStatus node : status.getNodesList()) {
      String name = node.getId();
      boolean isLeader = name.equals(status.getLeader());
      if (target.isEmpty() ? isLeader : !node.getNodeId().equals(target)) {
        continue;
      }
      if (!node.getVoter() || !node.getReachable() || NodeRole.of(node) == NodeRole.WITNESS) {
        obstacle = name + " is not a reachable voter that stores data";
      } else if (!isLeader && NodeState.of(node) == NodeState.DRAINING) {
        obstacle =
            "%1$s is drained; choose another voter, or run `quorate node undrain %1$s`"
                .formatted(name);
      } else {
        return name;
      }
    }
    throw RequestException.refused(obstacle);
  }
}
