package io.quorate.session;

import io.quorate.command.Bytes;
import java.nio.ByteBuffer;

/**
 * The stored metadata of a session, excluding its results.
 *
 * @param expiresMs the cluster time at which the session expires, which is also its key in the
 *     expiry index
 * @param acknowledged the acknowledged sequence number when the header was written; a result record
 *     written later may contain a higher one
 * @param ended whether the session was closed or has expired and its results are being deleted
 * @param owner the user who opened the session, or an empty string if it has no owner
 */
record SessionHeader(
    long expiresMs, long openedMs, long acknowledged, boolean ended, String owner, String client) {
  private static final int FIXED_BYTES = 25;
  private static final int ENDED = 1;
  private static final int HAS_OWNER = 2;

  static SessionHeader decode(Bytes stored) {
    ByteBuffer buffer = ByteBuffer.wrap(stored.array());
    long expiresMs = buffer.getLong();
    long openedMs = buffer.getLong();
    long acknowledged = buffer.getLong();
    byte flags = buffer.get();
    var owner = new byte[(flags & HAS_OWNER) == 0 ? 0 : buffer.getShort()];
    buffer.get(owner);
    return new SessionHeader(
        expiresMs,
        openedMs,
        acknowledged,
        (flags & ENDED) != 0,
        Bytes.wrap(owner).utf8(),
        stored.from(buffer.position()).utf8());
  }

  Bytes encode() {
    Bytes user = Bytes.utf8(owner);
    Bytes name = Bytes.utf8(client);
    int ownerBytes = user.isEmpty() ? 0 : Short.BYTES + user.size();
    ByteBuffer buffer =
        ByteBuffer.allocate(FIXED_BYTES + ownerBytes + name.size())
            .putLong(expiresMs)
            .putLong(openedMs)
            .putLong(acknowledged)
            .put((byte) ((ended ? ENDED : 0) | (user.isEmpty() ? 0 : HAS_OWNER)));
    if (!user.isEmpty()) {
      buffer.putShort((short) user.size()).put(user.array());
    }
    return Bytes.wrap(buffer.put(name.array()).array());
  }

  SessionHeader withExpiry(long newExpiresMs) {
    return new SessionHeader(newExpiresMs, openedMs, acknowledged, ended, owner, client);
  }

  SessionHeader withAcknowledged(long newAcknowledged) {
    return new SessionHeader(expiresMs, openedMs, newAcknowledged, ended, owner, client);
  }

  SessionHeader endedAt(long timeMs) {
    return new SessionHeader(timeMs, openedMs, acknowledged, true, owner, client);
  }
}
