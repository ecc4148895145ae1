package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Measures how much of a snapshot a node had received when it was killed during the transfer. The
 * size is read from the node's disk, because a status queried before the kill may be out of date by
 * the time the node dies.
 */
public final class InterruptedSnapshotTransfer {
  /** The suffix of a file that has not been received completely. */
  private static final String PARTIAL_SUFFIX = ".part";

  private InterruptedSnapshotTransfer() {}

  /**
   * Returns the number of snapshot bytes that the node has received, or 0 if its disk has no
   * partially received file.
   */
  public static long bytes(ClusterNode node) {
    var transfers = node.group().resolve("transfer");
    if (!Files.isDirectory(transfers)) {
      return 0;
    }
    try (var paths = Files.walk(transfers)) {
      var files =
          paths
              .filter(Files::isRegularFile)
              .filter(InterruptedSnapshotTransfer::isStateFile)
              .toList();
      return files.stream().anyMatch(InterruptedSnapshotTransfer::isPartial)
          ? files.stream().mapToLong(file -> file.toFile().length()).sum()
          : 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isStateFile(Path file) {
    return !file.endsWith("manifest.json");
  }

  private static boolean isPartial(Path file) {
    return file.toString().endsWith(PARTIAL_SUFFIX);
  }
}
