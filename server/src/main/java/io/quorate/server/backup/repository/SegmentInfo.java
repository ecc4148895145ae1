package io.quorate.server.backup.repository;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.ArchiveSegment;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.server.shipping.LogReplayer;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes one segment of the archive. Everything here is encoded in the object's name, so that
 * restorable ranges can be computed from a listing:
 *
 * <pre>
 * DIRECTORY/PREVIOUS_INDEX-PREVIOUS_TERM-LAST_INDEX-LAST_TERM-MAX_WALL_MS-COMPLETE_UNTIL_MS.HASH[.KEY]
 * </pre>
 *
 * <p>All entries of a segment have the term of its last entry. The name therefore gives the exact
 * position of every entry.
 *
 * @param directory the prefix of the object's name, including the final slash
 * @param previous the position of the entry that precedes the segment
 * @param last the position of the last entry; equal to {@code previous} if the segment is empty
 * @param maxWallMs the highest wall-clock time of any entry, in milliseconds since the Unix epoch;
 *     0 if no entry has a time
 * @param completeUntilMs every write that was acknowledged before this time is at or before {@code
 *     last}; 0 if unknown
 * @param hash the first digits of the SHA-256 of the unencrypted content
 * @param keyId the ID of the encryption key, or empty if the segment is not encrypted
 * @param sizeBytes the size of the stored object
 */
public record SegmentInfo(
    String directory,
    TermIndex previous,
    TermIndex last,
    long maxWallMs,
    long completeUntilMs,
    String hash,
    String keyId,
    long sizeBytes) {
  private static final Pattern NAME =
      Pattern.compile(
          "(.*/)"
              + "([0-9]{1,18})-".repeat(5)
              + "([0-9]{1,18})\\.([0-9a-f]{16})(?:\\.([0-9a-f]{8}))?");

  /** Describes a segment, given also in serialized form, that is stored in a directory. */
  static SegmentInfo of(String directory, ArchiveSegment segment, byte[] content, String keyId)
      throws IOException {
    long maxWallMs = 0;
    for (ShippedEntry entry : segment.getBatch().getEntriesList()) {
      maxWallMs = Math.max(maxWallMs, wallMs(entry));
    }
    return new SegmentInfo(
        directory,
        LogReplayer.previous(segment.getBatch()),
        LogReplayer.last(segment.getBatch()),
        maxWallMs,
        segment.getCompleteUntilMs(),
        Repository.hash(content),
        keyId,
        content.length);
  }

  /** Parses an object name. Returns empty for other objects, such as unfinished uploads. */
  public static Optional<SegmentInfo> parse(String name, long sizeBytes) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        new SegmentInfo(
            parts.group(1).intern(),
            new TermIndex(Long.parseLong(parts.group(3)), Long.parseLong(parts.group(2))),
            new TermIndex(Long.parseLong(parts.group(5)), Long.parseLong(parts.group(4))),
            Long.parseLong(parts.group(6)),
            Long.parseLong(parts.group(7)),
            parts.group(8),
            parts.group(9) == null ? "" : parts.group(9).intern(),
            sizeBytes));
  }

  /**
   * Returns an entry's wall-clock time without decoding its commands, or 0 for Raft's own entries.
   */
  public static long wallMs(ShippedEntry entry) throws IOException {
    CodedInputStream in = entry.getData().newCodedInput();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == LogEntry.WALL_MS_FIELD_NUMBER) {
        return in.readUInt64();
      }
      in.skipField(tag);
    }
    return 0;
  }

  /** Returns the name of the object in the repository. */
  public String name() {
    return String.format(
        Locale.ROOT,
        "%s%012d-%d-%012d-%d-%d-%d.%s%s",
        directory,
        previous.index(),
        previous.term(),
        last.index(),
        last.term(),
        maxWallMs,
        completeUntilMs,
        hash,
        keyId.isEmpty() ? "" : "." + keyId);
  }

  /** Returns the position of an index from {@link #previous} to {@link #last}. */
  public TermIndex positionAt(long index) {
    return index == previous.index() ? previous : new TermIndex(last.term(), index);
  }

  /** Returns whether the position is {@link #previous} or that of one of the entries. */
  public boolean covers(TermIndex position) {
    return previous.index() <= position.index()
        && position.index() <= last.index()
        && positionAt(position.index()).equals(position);
  }
}
