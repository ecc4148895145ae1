package io.quorate.server.peer;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.RequestException;
import java.util.Optional;

/**
 * Adds the Raft group ID and the protocol version to outgoing node-to-node messages (frames), and
 * validates both on incoming ones.
 */
public record PeerFrameHeaderCodec(ByteString groupId) {
  /** Creates an instance for the Raft group whose ID is the given UUID string. */
  public static PeerFrameHeaderCodec of(String groupId) {
    return new PeerFrameHeaderCodec(GroupIdCodec.bytes(groupId));
  }

  public PeerFrame stamp(PeerFrame.Builder frame) {
    return frame.setProtocol(GroupIdentities.PROTOCOL).setGroupId(groupId).build();
  }

  /**
   * Returns an error if a message comes from another Raft group or uses a newer protocol version,
   * and empty otherwise.
   */
  public Optional<RequestException> rejection(int protocol, ByteString group) {
    if (group.equals(groupId) && protocol <= GroupIdentities.PROTOCOL) {
      return Optional.empty();
    }
    return Optional.of(
        group.equals(groupId)
            ? RequestException.invalid(
                "frame uses node protocol version %d, but this node supports at most version %d"
                    .formatted(protocol, GroupIdentities.PROTOCOL))
            : RequestException.of(
                ErrorCode.WRONG_CLUSTER,
                Outcome.NOT_APPLIED,
                "this node is a member of group %s, not %s"
                    .formatted(GroupIdCodec.text(groupId), GroupIdCodec.text(group))));
  }
}
