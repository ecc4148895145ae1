package io.quorate.server.ratis.log;

import io.quorate.command.TermIndex;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Manages the empty marker file {@code truncate-after_<index>}, which exists while Ratis truncates
 * the log. A truncation deletes, shortens and renames several files. Without the marker, an
 * interrupted truncation would be indistinguishable from corruption.
 */
public final class TruncationMarker {
  private static final String PREFIX = "truncate-after_";

  private TruncationMarker() {}

  /** Durably records that all entries above {@code lastKept} are about to be removed. */
  public static void begin(Path current, long lastKept) throws IOException {
    Files.write(current.resolve(PREFIX + lastKept), new byte[0]);
    DurableFiles.sync(current);
  }

  /**
   * Makes a Raft log truncation durable, and then deletes the marker file that shows it to be in
   * progress. Must be called before the next entry is appended.
   */
  public static void end(Path current) throws IOException {
    DurableFiles.sync(current);
    for (Path marker : markers(current)) {
      DurableFiles.delete(marker);
    }
  }

  /**
   * Completes a Raft log truncation that a crash interrupted, if there is one. The log must not be
   * open.
   */
  public static void finish(Path current) throws IOException {
    List<Path> markers = markers(current);
    for (Path marker : markers) {
      long lastKept = Long.parseLong(marker.getFileName().toString().substring(PREFIX.length()));
      OfflineLogEditor.truncateAfter(current, new TermIndex(Long.MAX_VALUE, lastKept));
    }
    if (!markers.isEmpty()) {
      end(current);
    }
  }

  private static List<Path> markers(Path current) throws IOException {
    List<Path> markers = new ArrayList<>();
    if (Files.isDirectory(current)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(current, PREFIX + "*")) {
        files.forEach(markers::add);
      }
    }
    return markers;
  }
}
