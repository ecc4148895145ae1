package io.quorate.server.backup.repository;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.ArchiveSegment;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.server.api.RequestException;
import io.quorate.server.shipping.LogReplayer;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes, lists and reads the archived log segments in a backup repository.
 *
 * <p>A segment is stored as {@code log/GROUP/TERM-INDEX/NAME} (see {@link SegmentInfo}). A writer
 * starts a new directory, named after the position that it continues, when it takes over and after
 * every {@value #SEGMENTS_PER_DIRECTORY} segments. The end of the archive can therefore be found
 * with a few list requests. Every object is written once, and no lock or conditional write is used,
 * because S3-compatible servers disagree about those.
 *
 * <p>Listing and reading are thread-safe. Only one thread may call {@link #append}.
 */
public final class ArchiveStore {
  public static final String PREFIX = "log/";
  static final int FORMAT = 1;

  /** The number of objects that S3 returns for one list request. */
  private static final int SEGMENTS_PER_DIRECTORY = 1000;

  private static final Pattern DIRECTORY = Pattern.compile(".*/([0-9]{1,18})-([0-9]{1,18})/");

  private final Repository repository;
  private final String keyId;

  private @Nullable SegmentInfo lastWritten;
  private int writtenInDirectory;

  /**
   * A directory of segments.
   *
   * @param start the position that precedes the directory's segments
   */
  public record Directory(String name, TermIndex start) {}

  /** Opens the archive in a repository, with the repository's encryption key. */
  public ArchiveStore(Repository repository) {
    this.repository = repository;
    this.keyId = repository.keyId();
  }

  /** Returns the IDs of the clusters that have an archive in the repository. */
  public List<String> groups() throws IOException {
    return repository.directories(PREFIX).stream()
        .map(name -> name.substring(PREFIX.length(), name.length() - 1))
        .toList();
  }

  /**
   * Lists all segments of a cluster, including those that need another encryption key. This takes
   * one request for every {@value #SEGMENTS_PER_DIRECTORY} segments.
   */
  public List<SegmentInfo> list(String groupId) throws IOException {
    List<SegmentInfo> segments = new ArrayList<>();
    for (Directory directory : directories(groupId)) {
      segments.addAll(list(directory));
    }
    return segments;
  }

  /**
   * Lists the readable segments that can follow a position. Older directories are not listed,
   * unless no segment covers the position.
   */
  public List<SegmentInfo> listReadableSince(String groupId, TermIndex position)
      throws IOException {
    List<SegmentInfo> segments = new ArrayList<>();
    for (Directory directory : directories(groupId).reversed()) {
      List<SegmentInfo> found = list(directory).stream().filter(this::canRead).toList();
      segments.addAll(found);
      // A directory that starts at the position itself may belong to a branch from there.
      if (directory.start().compareTo(position) < 0
          && found.stream().anyMatch(segment -> segment.covers(position))) {
        break;
      }
    }
    return segments;
  }

  /** Returns whether the segment has the encryption key that this store was opened with. */
  public boolean canRead(SegmentInfo segment) {
    return segment.keyId().equals(keyId);
  }

  /** Returns a cluster's directories, ordered by their start. */
  public List<Directory> directories(String groupId) throws IOException {
    List<Directory> found = new ArrayList<>();
    for (String name : repository.directories(PREFIX + groupId + "/")) {
      Matcher parts = DIRECTORY.matcher(name);
      if (parts.matches()) {
        var start = new TermIndex(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)));
        found.add(new Directory(name, start));
      }
    }
    found.sort(Comparator.comparing(Directory::start));
    return found;
  }

  public List<SegmentInfo> list(Directory directory) throws IOException {
    return repository.withoutKey().list(directory.name()).entrySet().stream()
        .flatMap(object -> SegmentInfo.parse(object.getKey(), object.getValue()).stream())
        .toList();
  }

  /**
   * Stores a batch as one segment for each term that it contains, or as one empty segment.
   *
   * @param completeUntilMs the time before which every acknowledged write is in this batch or
   *     precedes it, in milliseconds since the Unix epoch; 0 if unknown
   * @return the stored segments, with their unencrypted sizes
   */
  public List<SegmentInfo> append(String groupId, LogBatch batch, long completeUntilMs)
      throws IOException {
    List<SegmentInfo> written = new ArrayList<>();
    int count = batch.getEntriesCount();
    int from = 0;
    do {
      int to = from;
      while (to < count && batch.getEntries(to).getTerm() == batch.getEntries(from).getTerm()) {
        to++;
      }
      TermIndex previous = LogReplayer.positionAt(batch, batch.getPreviousIndex() + from);
      written.add(
          put(
              ArchiveSegment.newBuilder()
                  .setFormat(FORMAT)
                  .setGroupId(groupId)
                  .setCompleteUntilMs(to == count ? completeUntilMs : 0)
                  .setBatch(
                      LogBatch.newBuilder()
                          .setPreviousTerm(previous.term())
                          .setPreviousIndex(previous.index())
                          .addAllEntries(batch.getEntriesList().subList(from, to))
                          .setDigest(to == count ? batch.getDigest() : ""))
                  .build()));
      from = to;
    } while (from < count);
    return written;
  }

  private SegmentInfo put(ArchiveSegment segment) throws IOException {
    TermIndex previous = LogReplayer.previous(segment.getBatch());
    String group = PREFIX + segment.getGroupId() + "/";
    String directory;
    if (lastWritten != null
        && lastWritten.last().equals(previous)
        && lastWritten.directory().startsWith(group)
        && writtenInDirectory < SEGMENTS_PER_DIRECTORY) {
      directory = lastWritten.directory();
    } else {
      directory =
          String.format(Locale.ROOT, "%s%d-%012d/", group, previous.term(), previous.index());
      writtenInDirectory = 0;
    }
    byte[] content = segment.toByteArray();
    SegmentInfo info = SegmentInfo.of(directory, segment, content, keyId);
    RepositoryFormat.mark(repository);
    repository.write(info.name(), content);
    lastWritten = info;
    writtenInDirectory++;
    return info;
  }

  /**
   * Reads a segment and checks it against its name.
   *
   * @throws RequestException DATA_CORRUPT if it is missing or damaged; REFUSED if it needs another
   *     encryption key or a newer release
   */
  public ArchiveSegment read(SegmentInfo info) throws IOException {
    if (!canRead(info)) {
      throw RequestException.refused(
          describe(info)
              + (info.keyId().isEmpty()
                  ? " is not encrypted, but a key was given"
                  : " needs the encryption key with ID " + info.keyId()));
    }
    try {
      byte[] content = repository.read(info.name());
      if (!Repository.hash(content).equals(info.hash())) {
        throw RequestException.corrupt(
            describe(info) + " is damaged: its content does not match the checksum in its name");
      }
      ArchiveSegment segment = ArchiveSegment.parseFrom(content);
      if (segment.getFormat() > FORMAT) {
        throw RequestException.refused(
            "%s has format %d, but this version supports only formats up to %d; use a newer version of Quorate"
                .formatted(describe(info), segment.getFormat(), FORMAT));
      }
      if (!info.directory().startsWith(PREFIX + segment.getGroupId() + "/")
          || !SegmentInfo.of(info.directory(), segment, content, keyId)
              .name()
              .equals(info.name())) {
        throw RequestException.corrupt(
            describe(info) + " has been renamed: it contains other entries than its name says");
      }
      return segment;
    } catch (NoSuchFileException e) {
      throw RequestException.corrupt(describe(info) + " is missing");
    } catch (InvalidProtocolBufferException e) {
      throw RequestException.corrupt(describe(info) + " is damaged: " + e.getMessage());
    }
  }

  private String describe(SegmentInfo info) {
    return "archive segment %s in %s".formatted(info.name(), repository);
  }
}
