package io.quorate.server.security;

import io.quorate.cluster.TermHistory;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.config.NodeConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Confirms that a node has applied every acknowledged change of the policy. A node that cannot do
 * so may have missed a revocation, and therefore trusts only its own certificate. Thread-safe.
 */
public record PolicyConfirmation(
    NodeConfig config, TransportSecurity security, Supplier<? extends Apis> node) {
  /** The node's own APIs. The methods throw RequestException while the node is not serving. */
  public interface Apis {
    /** Reads the access control policy, with the token hashes. The read is linearizable. */
    CompletableFuture<AuthPolicy> policy(RequestContext call);

    CompletableFuture<ClusterStatus> status(Deadline deadline);
  }

  /** Long enough for an election, and shorter than the default timeout of clients. */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /**
   * Returns if the caller has this node's certificate, or once the policy is confirmed. A node
   * without a certificate confirms nothing, because its operator would be locked out. Blocks.
   *
   * @throws RequestException with the code PERMISSION_DENIED and the command to run instead
   */
  void require(Principal caller, String command) {
    if (!security.mode().acceptsTls()
        || caller.node().equals(security.certificates().name())
        || isCurrent()) {
      return;
    }
    String options =
        "--endpoints %s %s"
            .formatted(
                CommandText.quote(config.grpcAddress()), security.certificates().cliOptions());
    String line = "quorate " + command + " " + options;
    String message =
        "%1$s cannot confirm with a majority of the members that its users and roles are current, so it accepts this request only with its own certificate. On the machine of %1$s, run `%2$s`"
            .formatted(config.nodeName(), line);
    throw new RequestException(
        Error.newBuilder()
            .setCode(ErrorCode.PERMISSION_DENIED)
            .setOutcome(Outcome.NOT_APPLIED)
            .setMessage(message)
            .setCommand(line)
            .setConnectionOptions(options)
            .build());
  }

  private boolean isCurrent() {
    RequestContext call = RequestContext.internal(TIMEOUT);
    try {
      var read = node.get().policy(call);
      var status = node.get().status(call.deadline());
      var current = read.thenCombine(status, (_, it) -> excludesLaterEpochs(it));
      return BlockingWaits.result(current, call.deadline(), Outcome.NOT_APPLIED, "confirmation");
    } catch (RequestException e) {
      return false;
    }
  }

  /**
   * Returns whether a linearizable read is proof enough. An elected leader confirms reads with a
   * majority. An appointed primary needs fewer members, and none in async mode, so it may have been
   * replaced by a forced promotion unless a majority is still in its epoch.
   */
  private static boolean excludesLaterEpochs(ClusterStatus status) {
    List<Long> epochs =
        status.getNodesList().stream()
            .filter(NodeStatus::getReachable)
            .map(node -> TermHistory.epochOf(node.getTerm()))
            .toList();
    long following = epochs.stream().filter(epoch -> epoch == status.getEpoch()).count();
    return status.getMode().equals("primary-replica")
        ? 2 * following > status.getNodesCount()
            && epochs.stream().noneMatch(epoch -> epoch > status.getEpoch())
        : following > 0;
  }
}
