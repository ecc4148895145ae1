package io.quorate.server.api;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.Outcome;
import java.util.Optional;

/**
 * Builds the identity (cluster ID, name and epoch) that a node sends to clients and peers, and
 * checks that a request is addressed to this node's cluster.
 */
public final class GroupIdentities {
  /** The version of the network protocol that clients and nodes use. */
  public static final int PROTOCOL = 1;

  private GroupIdentities() {}

  /**
   * Returns the identity of a cluster as it is sent to clients and peers.
   *
   * @param clusterId the cluster's UUID, which does not change when a new primary is promoted
   * @param cluster the configured name of the cluster
   */
  public static GroupIdentity of(String clusterId, long epoch, String cluster) {
    return GroupIdentity.newBuilder()
        .setProtocol(PROTOCOL)
        .setGroupId(GroupIdCodec.bytes(clusterId))
        .setEpoch(epoch)
        .setCluster(cluster)
        .build();
  }

  /**
   * Returns an error if the caller belongs to another cluster, or if the caller has seen a later
   * epoch than this node. Returns empty if this node can serve the caller.
   */
  public static Optional<RequestException> rejection(GroupIdentity local, GroupIdentity caller) {
    if (!caller.getGroupId().equals(local.getGroupId())) {
      return Optional.of(
          RequestException.of(
              ErrorCode.WRONG_CLUSTER,
              Outcome.NOT_APPLIED,
              "this node belongs to "
                  + text(local)
                  + ", but the caller expects another cluster, "
                  + text(caller)
                  + ". If the cluster was replaced, restart the application or create a new client;"
                  + " otherwise correct the endpoints"));
    }
    return caller.getEpoch() <= local.getEpoch()
        ? Optional.empty()
        : Optional.of(
            RequestException.of(
                ErrorCode.EPOCH_CHANGED,
                Outcome.NOT_APPLIED,
                "this node is still in epoch %d, but the cluster has moved to epoch %d; try another node"
                    .formatted(local.getEpoch(), caller.getEpoch())));
  }

  private static String text(GroupIdentity identity) {
    return "\"%s\" (epoch %d, group %s)"
        .formatted(
            identity.getCluster(), identity.getEpoch(), GroupIdCodec.text(identity.getGroupId()));
  }
}
