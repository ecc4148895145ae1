package io.quorate.server.transport.peer;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.RequestException;
import java.util.Optional;

/** Signs the frames that this node sends to others, and checks whom theirs are for. */
public record GroupFrames(ByteString groupId) {
  /** {@code groupId}: UUID text. */
  public static GroupFrames of(String groupId) {
    return new GroupFrames(GroupIdCodec.bytes(groupId));
  }

  public LinkFrame sign(LinkFrame.Builder frame) {
    return frame.setProtocol(GroupIdentities.PROTOCOL).setGroupId(groupId).build();
  }

  /**
   * What the sender is answered whose frame this node cannot take; empty = it is for this group.
   * Older nodes name none in their frames: their hello did.
   */
  public Optional<RequestException> refusal(int protocol, ByteString group) {
    if (group.isEmpty() || (group.equals(groupId) && protocol <= GroupIdentities.PROTOCOL)) {
      return Optional.empty();
    }
    return Optional.of(
        group.equals(groupId)
            ? RequestException.invalid(
                "a frame of node protocol %d; this node knows %d"
                    .formatted(protocol, GroupIdentities.PROTOCOL))
            : RequestException.of(
                ErrorCode.WRONG_CLUSTER,
                Outcome.NOT_APPLIED,
                "this node is a member of group %s, not %s"
                    .formatted(GroupIdCodec.text(groupId), GroupIdCodec.text(group))));
  }
}
