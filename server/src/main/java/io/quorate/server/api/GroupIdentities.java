package io.quorate.server.api;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.Outcome;
import java.util.Optional;

/** What a node tells its callers of its group, and whether they mean the same one. */
public final class GroupIdentities {
  /** Of what clients and nodes say to each other. */
  public static final int PROTOCOL = 1;

  private GroupIdentities() {}

  /**
   * The cluster as others are told of it.
   *
   * @param clusterId UUID text, the same in all its epochs
   * @param cluster its configured name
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
   * What a caller is answered who belongs to another cluster, or has seen a later epoch; empty = it
   * is served.
   */
  public static Optional<RequestException> refusal(GroupIdentity own, GroupIdentity caller) {
    if (!caller.getGroupId().equals(own.getGroupId())) {
      return Optional.of(
          RequestException.of(
              ErrorCode.WRONG_CLUSTER,
              Outcome.NOT_APPLIED,
              "this node is of "
                  + text(own)
                  + ", the caller of another cluster, "
                  + text(caller)
                  + ". If the cluster was replaced, restart the application, or make a new client;"
                  + " otherwise correct the endpoints"));
    }
    return caller.getEpoch() <= own.getEpoch()
        ? Optional.empty()
        : Optional.of(
            RequestException.of(
                ErrorCode.EPOCH_CHANGED,
                Outcome.NOT_APPLIED,
                "this node is still in epoch %d, the cluster has gone on to %d: ask another node"
                    .formatted(own.getEpoch(), caller.getEpoch())));
  }

  private static String text(GroupIdentity of) {
    return "\"%s\" (epoch %d, group %s)"
        .formatted(of.getCluster(), of.getEpoch(), GroupIdCodec.text(of.getGroupId()));
  }
}
