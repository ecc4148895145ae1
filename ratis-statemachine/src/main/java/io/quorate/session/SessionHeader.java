package io.quorate.session;

import io.quorate.command.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The stored metadata of a session, excluding its results.
 *
 * @param expiresMs the cluster time at which the session expires, which is also its key in the
 *     expiry index
 * @param acknowledged the acknowledged sequence number when the header was written; a result record
 *     written later may contain a higher one
 * @param ended whether the session was closed or has expired and its results are being deleted
 */
record SessionHeader(
    long expiresMs, long openedMs, long acknowledged, boolean ended, String client) {
  static SessionHeader decode(Bytes stored) {
    ByteBuffer buffer = ByteBuffer.wrap(stored.array());
    return new SessionHeader(
        buffer.getLong(),
        buffer.getLong(),
        buffer.getLong(),
        buffer.get() != 0,
        new String(Arrays.copyOfRange(stored.array(), 25, stored.size()), StandardCharsets.UTF_8));
  }

  Bytes encode() {
    byte[] name = client.getBytes(StandardCharsets.UTF_8);
    return Bytes.wrap(
        ByteBuffer.allocate(25 + name.length)
            .putLong(expiresMs)
            .putLong(openedMs)
            .putLong(acknowledged)
            .put((byte) (ended ? 1 : 0))
            .put(name)
            .array());
  }

  SessionHeader withExpiry(long newExpiresMs) {
    return new SessionHeader(newExpiresMs, openedMs, acknowledged, ended, client);
  }

  SessionHeader withAcknowledged(long newAcknowledged) {
    return new SessionHeader(expiresMs, openedMs, newAcknowledged, ended, client);
  }

  SessionHeader endedAt(long timeMs) {
    return new SessionHeader(timeMs, openedMs, acknowledged, true, client);
  }
}
