package io.quorate.server.replication.promotion;

import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.RecoverClusterRequest;
import io.quorate.proto.v1.SetAutoFailoverRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.time.Duration;

/**
 * A request to start a new epoch with the current data and replication mode.
 *
 * @param node the name, ID or address of the member to promote, or empty for the best candidate
 * @param acceptLoss whether to proceed even if acknowledged writes may be lost
 * @param timeout how long the requester waits for the result
 */
public record Promotion(
    Kind kind, String node, boolean acceptLoss, boolean dryRun, Duration timeout) {
  /** What a promotion achieves. */
  public enum Kind {
    /** Replaces the leader, and keeps the way in which leaders are selected. */
    REPLACE,
    /** Turns automatic failover on. */
    ELECT,
    /** Turns automatic failover off. */
    APPOINT,
    /** Recovers a cluster that elects its leader from a loss of quorum. */
    RECOVER
  }

  /** Returns a lossless promotion for which no client is waiting. */
  static Promotion of(String node) {
    return new Promotion(Kind.REPLACE, node, false, false, Duration.ofDays(1));
  }

  public static Promotion of(PromoteReplicaRequest request, Deadline deadline) {
    return new Promotion(
        Kind.REPLACE,
        request.getNode(),
        request.getAcceptLoss(),
        request.getDryRun(),
        deadline.remaining());
  }

  public static Promotion of(SetAutoFailoverRequest request, Deadline deadline) {
    if (!request.hasEnabled()) {
      throw RequestException.invalid("enabled must be set to true or false");
    }
    Kind kind = request.getEnabled() ? Kind.ELECT : Kind.APPOINT;
    return new Promotion(kind, "", false, request.getDryRun(), deadline.remaining());
  }

  public static Promotion of(RecoverClusterRequest request, Deadline deadline) {
    return new Promotion(
        Kind.RECOVER, "", request.getAcceptLoss(), request.getDryRun(), deadline.remaining());
  }
}
