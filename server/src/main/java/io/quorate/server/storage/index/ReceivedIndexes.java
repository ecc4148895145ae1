package io.quorate.server.storage.index;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Indexes that come with a full sync. On their way all files lie in one folder, by names like
 * {@code vectors-7-_0.cfs}: the kind of content, the collection's number, and Lucene's name, which
 * has no hyphen. Here each index has a folder of its own, until its keeper takes it.
 */
final class ReceivedIndexes {
  private static final Pattern NAME = Pattern.compile("([a-z]+)-([0-9]+)-([A-Za-z0-9_.]+)");

  private final Path folder;

  /**
   * @param group the folder of the group
   * @param kind of content
   */
  ReceivedIndexes(Path group, String kind) {
    this.folder = all(group).resolve(kind);
  }

  private static Path all(Path group) {
    return group.resolve("received");
  }

  static String name(String kind, long collection, String file) {
    return kind + "-" + collection + "-" + file;
  }

  static boolean isName(String file) {
    return NAME.matcher(file).matches();
  }

  /** Replaces what was received before, if there is anything new. */
  static void unpack(Path from, Path group) throws IOException {
    var emptied = new HashSet<Path>();
    try (var files = Files.list(from)) {
      for (Path file : files.toList()) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          if (emptied.isEmpty()) {
            DurableFiles.deleteTree(all(group));
          }
          Path index = all(group).resolve(name.group(1)).resolve(name.group(2));
          if (emptied.add(index)) {
            Files.createDirectories(index);
          }
          link(file, index.resolve(name.group(3)));
        }
      }
    } catch (IOException e) {
      DurableFiles.deleteTree(all(group)); // a part of an index is of no use
      throw e;
    }
  }

  /** The files of an index never change, so both may have the same ones. */
  static void link(Path from, Path to) throws IOException {
    try {
      Files.createLink(to, from);
    } catch (IOException | UnsupportedOperationException e) { // another file system, say
      Files.copy(from, to);
    }
  }

  /** Folders of those that nobody has taken yet, by the numbers of their collections. */
  Map<Long, Path> all() throws IOException {
    var all = new TreeMap<Long, Path>();
    if (Files.isDirectory(folder)) {
      try (var found = Files.list(folder)) {
        for (Path each : found.toList()) {
          all.put(Long.parseLong(each.getFileName().toString()), each);
        }
      }
    }
    return all;
  }
}
