package io.quorate.server.request.read;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.server.api.RequestException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Identifies where the next page of a scan starts. The token is opaque to clients and is encoded as
 * {@code 1:u8 | pin:u64 | generation:u64 | range:u64 | node length:u8 | node | resume}, where 1 is
 * the format version.
 *
 * @param pin the random ID of the snapshot that is kept open for the scan; 0 means that the next
 *     page is read from the latest data
 * @param generation a counter that changes whenever the node's database is replaced, as of the time
 *     that the snapshot was taken
 * @param node the peer ID of the node that holds the snapshot, or empty if there is no snapshot
 * @param range the hash of the scanned key range
 * @param resume the first key of the next page or, for a collection, a query's page token
 */
record PageToken(long pin, long generation, String node, long range, Bytes resume) {
  private static final byte VERSION = 1;

  static PageToken unpinned(ScanRange range, Bytes resume) {
    return new PageToken(0, 0, "", range.hash(), resume);
  }

  boolean isPinned() {
    return pin != 0;
  }

  ByteString encode() {
    byte[] name = node.getBytes(StandardCharsets.UTF_8);
    ByteBuffer buffer = ByteBuffer.allocate(26 + name.length + resume.size());
    buffer.put(VERSION).putLong(pin).putLong(generation).putLong(range);
    buffer.put((byte) name.length).put(name).put(resume.array());
    return ByteString.copyFrom(buffer.flip());
  }

  /**
   * Decodes a page token. Throws {@code INVALID_ARGUMENT} unless the token was issued for a scan of
   * the given key range.
   */
  static PageToken decode(ByteString wire, ScanRange range) {
    PageToken token;
    try {
      ByteBuffer buffer = wire.asReadOnlyByteBuffer();
      byte version = buffer.get();
      if (version != VERSION) {
        throw RequestException.invalid("the page token has an unknown format");
      }
      long pin = buffer.getLong();
      long generation = buffer.getLong();
      long hash = buffer.getLong();
      byte[] name = new byte[Byte.toUnsignedInt(buffer.get())];
      buffer.get(name);
      byte[] resume = new byte[buffer.remaining()];
      buffer.get(resume);
      token =
          new PageToken(
              pin, generation, new String(name, StandardCharsets.UTF_8), hash, Bytes.wrap(resume));
    } catch (BufferUnderflowException e) {
      throw RequestException.invalid("the page token is truncated");
    }
    if (token.range != range.hash() || !range.contains(token.resume)) {
      throw RequestException.invalid(
          "the page token was issued for another range, collection or cluster; use the same start,"
              + " end, order and revision as for the first page, or restart the scan if an alias"
              + " has changed");
    }
    return token;
  }
}
