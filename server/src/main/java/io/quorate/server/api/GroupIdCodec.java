package io.quorate.server.api;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Converts a Raft group ID between a UUID string and the 16 bytes that are sent over the network.
 */
public final class GroupIdCodec {
  private static final int BYTES = 16;

  private GroupIdCodec() {}

  public static ByteString bytes(String groupId) {
    UUID id = UUID.fromString(groupId);
    ByteBuffer buffer =
        ByteBuffer.allocate(BYTES)
            .putLong(id.getMostSignificantBits())
            .putLong(id.getLeastSignificantBits());
    return ByteString.copyFrom(buffer.flip());
  }

  /**
   * Formats a Raft group ID that was received from the network, for use in error messages. Accepts
   * malformed IDs of any length.
   */
  public static String text(ByteString group) {
    ByteBuffer buffer = group.asReadOnlyByteBuffer();
    return group.size() == BYTES
        ? new UUID(buffer.getLong(), buffer.getLong()).toString()
        : "of " + group.size() + " bytes";
  }
}
