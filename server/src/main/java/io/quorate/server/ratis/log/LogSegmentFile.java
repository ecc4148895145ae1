package io.quorate.server.ratis.log;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A segment file of the Raft log.
 *
 * @param start the index of the first entry
 * @param end the index of the last entry, or empty if the segment is still open for writing
 * @param modified the file's last modification time
 */
public record LogSegmentFile(
    Path file, long start, OptionalLong end, long sizeBytes, Instant modified) {
  private static final Pattern SEGMENT =
      Pattern.compile("log_(?:(\\d{1,18})-(\\d{1,18})|inprogress_(\\d{1,18}))");

  /**
   * Lists the segments ordered by start index. Returns an empty list if the directory does not
   * exist, and skips files that are deleted during the scan.
   */
  public static List<LogSegmentFile> scan(Path current) throws IOException {
    List<LogSegmentFile> segments = new ArrayList<>();
    if (!Files.isDirectory(current)) {
      return segments;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(current, "log_*")) {
      for (Path file : files) {
        Matcher name = SEGMENT.matcher(file.getFileName().toString());
        if (name.matches()) {
          add(segments, file, name);
        }
      }
    }
    segments.sort(
        Comparator.comparingLong(LogSegmentFile::start).thenComparing(LogSegmentFile::isOpen));
    return segments;
  }

  /**
   * Deletes the closed segments that contain no entry above {@code upTo}. Deletes the oldest first,
   * so that a crash leaves no gap. The log must not be open.
   */
  public static void delete(Path current, long upTo) throws IOException {
    for (LogSegmentFile segment : scan(current)) {
      if (segment.end().orElse(Long.MAX_VALUE) <= upTo) {
        DurableFiles.delete(segment.file());
      }
    }
  }

  private static void add(List<LogSegmentFile> segments, Path file, Matcher name)
      throws IOException {
    boolean open = name.group(3) != null;
    BasicFileAttributes attributes;
    try {
      attributes = Files.readAttributes(file, BasicFileAttributes.class);
    } catch (NoSuchFileException e) {
      return;
    }
    segments.add(
        new LogSegmentFile(
            file,
            Long.parseLong(open ? name.group(3) : name.group(1)),
            open ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(name.group(2))),
            attributes.size(),
            attributes.lastModifiedTime().toInstant()));
  }

  /** Returns the path of the closed segment with these first and last indexes. */
  public static Path closedPath(Path current, long start, long end) {
    return current.resolve("log_" + start + "-" + end);
  }

  /** Renames this segment's file to mark it as open for writing, and returns the new path. */
  Path reopen() throws IOException {
    Path open = file.resolveSibling("log_inprogress_" + start);
    if (!isOpen()) {
      DurableFiles.rename(file, open);
    }
    return open;
  }

  public boolean isOpen() {
    return end.isEmpty();
  }
}
