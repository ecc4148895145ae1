package io.quorate.server.storage.index;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.index.IndexNotFoundException;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.store.FSDirectory;

/**
 * Stages the indexes that arrive with a full sync. In transit, all files share one directory and
 * have names such as {@code vectors-7-_0.cfs}: the kind of content, the collection number and
 * Lucene's file name, which has no hyphen. Each index is unpacked into its own directory until its
 * {@link IndexManager} adopts it.
 */
final class SnapshotIndexFiles {
  private static final Pattern NAME = Pattern.compile("([a-z]+)-([0-9]+)-([A-Za-z0-9_.]+)");

  private final Path directory;

  /**
   * Creates an instance for the vector or full-text indexes received from another node.
   *
   * @param groupDirectory the Raft group's directory
   * @param kind the kind of index, such as "vectors"
   */
  SnapshotIndexFiles(Path groupDirectory, String kind) {
    this.directory = all(groupDirectory).resolve(kind);
  }

  private static Path all(Path groupDirectory) {
    return groupDirectory.resolve("received");
  }

  static String name(String kind, long collection, String file) {
    return kind + "-" + collection + "-" + file;
  }

  static boolean isIndexFileName(String file) {
    return NAME.matcher(file).matches();
  }

  /**
   * Unpacks the index files in a directory. If there are any, they replace all previously received
   * indexes.
   */
  static void unpack(Path from, Path groupDirectory) throws IOException {
    var createdDirectories = new HashSet<Path>();
    try (var files = Files.list(from)) {
      for (Path file : files.toList()) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          if (createdDirectories.isEmpty()) {
            DurableFiles.deleteTree(all(groupDirectory));
          }
          Path index = all(groupDirectory).resolve(name.group(1)).resolve(name.group(2));
          if (createdDirectories.add(index)) {
            Files.createDirectories(index);
          }
          link(file, index.resolve(name.group(3)));
        }
      }
    } catch (IOException e) {
      // Delete all unpacked files, because an index with missing files cannot be used.
      DurableFiles.deleteTree(all(groupDirectory));
      throw e;
    }
  }

  /**
   * Hard-links the files of an index's last commit into a directory, with a prefix added to their
   * names. Starts over if a newer commit replaces them meanwhile.
   *
   * @return the links, or an empty list if there is no commit yet
   */
  static List<Path> linkCommit(Path index, Path target, String prefix) throws IOException {
    try (var files = FSDirectory.open(index)) {
      return new SegmentInfos.FindSegmentsFile<List<Path>>(files) {
        @Override
        protected List<Path> doBody(String commit) throws IOException {
          var links = new ArrayList<Path>();
          for (String each : SegmentInfos.readCommit(files, commit).files(true)) {
            links.add(target.resolve(prefix + each));
            Files.deleteIfExists(links.getLast());
            link(index.resolve(each), links.getLast());
          }
          return links;
        }
      }.run();
    } catch (IndexNotFoundException e) {
      return List.of();
    }
  }

  /**
   * Hard-links a file, or copies it if that fails. Sharing is safe because index files are
   * immutable.
   */
  private static void link(Path from, Path to) throws IOException {
    try {
      Files.createLink(to, from);
    } catch (IOException | UnsupportedOperationException e) {
      // Fall back to copying, because hard links are not always possible, for example across file
      // systems.
      Files.copy(from, to);
    }
  }

  /** Returns whether indexes of this kind have ever been received. */
  boolean exists() {
    return Files.isDirectory(directory);
  }

  /**
   * Returns the directories of the indexes that were received from another node but are not in use
   * yet, by collection number.
   */
  Map<Long, Path> all() throws IOException {
    var all = new TreeMap<Long, Path>();
    if (Files.isDirectory(directory)) {
      try (var found = Files.list(directory)) {
        for (Path each : found.toList()) {
          all.put(Long.parseLong(each.getFileName().toString()), each);
        }
      }
    }
    return all;
  }
}
