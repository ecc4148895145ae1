package io.quorate.server.api;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.UUID;

/** The group's id as it stands on the wire: 16 bytes. */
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

  /** For messages, so of anything that came. */
  public static String text(ByteString group) {
    ByteBuffer buffer = group.asReadOnlyByteBuffer();
    return group.size() == BYTES
        ? new UUID(buffer.getLong(), buffer.getLong()).toString()
        : "of " + group.size() + " bytes";
  }
}
