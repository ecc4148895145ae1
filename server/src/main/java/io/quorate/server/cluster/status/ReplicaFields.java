package io.quorate.server.cluster.status;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReplicaStatus;

/** What the leader says of a replica, in the status of the replica's node. */
public final class ReplicaFields {
  private ReplicaFields() {}

  /** What the leader does not know stays as it is. */
  public static void merge(ReplicaStatus replica, NodeStatus.Builder status) {
    try {
      status.mergeFrom(replica.toByteString()); // The same fields: see cluster.proto.
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}
