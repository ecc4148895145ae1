package io.quorate.server.api;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.Outcome;
import java.util.Optional;

/**
 * Builds the group identity that a node sends to its callers, and checks that a caller is
 * addressing the same group.
 */
public final class GroupIdentities {
  /** The version of the protocol that clients and nodes speak. */
  public static final int PROTOCOL = 1;

  private GroupIdentities() {}

  /**
   * Returns the identity of a cluster as it is sent to clients and peers.
   *
   * @param clusterId the cluster's UUID, which is the same in all epochs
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
   * Returns the error for a caller that belongs to another cluster or has seen a later epoch, or
   * empty if the caller can be served.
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
