package io.quorate.server.cluster.status;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReplicaStatus;

/** Copies the leader's measurements of a replica into that replica's node status. */
public final class ReplicaStatusMapper {
  private ReplicaStatusMapper() {}

  /**
   * Merges the replica's fields into the node status. Fields that the leader has not set keep their
   * values.
   */
  public static void merge(ReplicaStatus replica, NodeStatus.Builder status) {
    try {
      // Merging the serialized bytes works because both protobuf messages use the same field
      // numbers.
      status.mergeFrom(replica.toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}
