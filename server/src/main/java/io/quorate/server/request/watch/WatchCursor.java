package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.quorate.change.ChangePosition;
import io.quorate.command.Bytes;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A position in the change log, which is valid on every node of the cluster. Clients receive it as
 * unpadded base64url text that contains a format number, the components in order, and a CRC32C.
 *
 * @param group a hash of the group ID; see {@link #groupOf}
 * @param term with {@code index}, a log entry whose state includes the change at {@code counter}.
 *     The cursor is valid only on a history that contains this entry
 * @param stamp the low bits of that entry's wall clock if it made the change, and otherwise 0
 * @param counter the number of the last change that the watch has passed
 * @param revision the revision up to which the watch has passed all changes
 * @param snapshotKey the last key or document ID of an unfinished snapshot, which is empty before
 *     the first one; null if there is no unfinished snapshot
 */
record WatchCursor(
    long group,
    long term,
    long index,
    int stamp,
    long counter,
    long revision,
    @Nullable Bytes snapshotKey) {
  private static final int FORMAT = 1;
  private static final int MAX_FIXED_BYTES = 64;

  static WatchCursor at(long group, ChangePosition position, long counter) {
    return new WatchCursor(
        group,
        position.term(),
        position.index(),
        stampOf(position),
        counter,
        position.revision(),
        null);
  }

  static int stampOf(ChangePosition position) {
    return (int) position.wallMs();
  }

  /** Shortens a group ID of 16 bytes, because every event carries a cursor. */
  static long groupOf(ByteString groupId) {
    ByteBuffer id = groupId.asReadOnlyByteBuffer();
    return id.getLong(id.position()) ^ id.getLong(id.position() + Long.BYTES);
  }

  WatchCursor withSnapshotKey(@Nullable Bytes key) {
    return new WatchCursor(group, term, index, stamp, counter, revision, key);
  }

  WatchCursor withRevision(long other) {
    return new WatchCursor(group, term, index, stamp, counter, other, snapshotKey);
  }

  /** Returns whether this cursor has passed more changes than another one, or a later jump. */
  boolean isAfter(WatchCursor other) {
    return counter != other.counter ? counter > other.counter : revision > other.revision;
  }

  String encode() {
    byte[] bytes = new byte[MAX_FIXED_BYTES + (snapshotKey == null ? 0 : snapshotKey.size())];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeUInt32NoTag(FORMAT);
      out.writeFixed64NoTag(group);
      out.writeUInt64NoTag(term);
      out.writeUInt64NoTag(index);
      out.writeFixed32NoTag(stamp);
      out.writeUInt64NoTag(counter);
      out.writeUInt64NoTag(revision);
      out.writeBoolNoTag(snapshotKey != null);
      if (snapshotKey != null) {
        out.writeByteArrayNoTag(snapshotKey.array());
      }
      out.writeFixed32NoTag(checksum(bytes, out.getTotalBytesWritten()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Arrays.copyOf(bytes, out.getTotalBytesWritten()));
  }

  /** Parses a client's cursor, or throws INVALID_ARGUMENT. */
  static WatchCursor decode(String text) {
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(text);
      CodedInputStream in = CodedInputStream.newInstance(bytes);
      if (in.readUInt32() == FORMAT) {
        var cursor =
            new WatchCursor(
                in.readFixed64(),
                in.readUInt64(),
                in.readUInt64(),
                in.readFixed32(),
                in.readUInt64(),
                in.readUInt64(),
                in.readBool() ? Bytes.wrap(in.readByteArray()) : null);
        int expected = checksum(bytes, in.getTotalBytesRead());
        boolean negative = (cursor.term | cursor.index | cursor.counter | cursor.revision) < 0;
        if (in.readFixed32() == expected && in.isAtEnd() && !negative) {
          return cursor;
        }
      }
    } catch (IOException | IllegalArgumentException e) {
      // Text that cannot be parsed gets the same error as a wrong checksum.
    }
    throw RequestException.invalid(
        "the cursor is malformed or from a newer release; pass the cursor of a watch event or"
            + " progress mark unchanged");
  }

  private static int checksum(byte[] bytes, int length) {
    var crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
