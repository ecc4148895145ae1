package io.quorate.server.storage.datadir;

import io.quorate.command.TermIndex;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The directory {@code groups/GROUP/} in the data directory, which holds this node's files for one
 * Raft group.
 */
public record GroupDirectory(Path root) {
  /** Returns the directory of the Raft log and vote. Ratis prescribes its name. */
  public Path log() {
    return root.resolve("current");
  }

  public Path state() {
    return root.resolve("state");
  }

  /**
   * Returns the file that records the log index of the last checkpoint installed from another
   * member.
   */
  public Path installedCheckpoint() {
    return root.resolve("installed-checkpoint");
  }

  /**
   * Records that a checkpoint was installed. An empty log is valid from now on only if the state is
   * at exactly this index.
   */
  public void markInstalled(long index) throws IOException {
    DurableFiles.replace(
        installedCheckpoint(), Long.toString(index).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns whether this node is a witness, which stores the group's log but no data. The role at
   * the first start is permanent, because a state without data must never be mistaken for a
   * complete one.
   *
   * @param configuredAsWitness whether the configuration asks for a witness; used only while the
   *     directory has no state or log
   */
  public boolean isWitness(boolean configuredAsWitness) throws IOException {
    Path marker = root.resolve("witness");
    if (configuredAsWitness && Files.notExists(marker) && isNew()) {
      DurableFiles.replace(marker, new byte[0]);
    }
    return Files.exists(marker);
  }

  private boolean isNew() throws IOException {
    return Files.notExists(state()) && !hasSegments();
  }

  boolean hasSegments() throws IOException {
    if (Files.notExists(log())) {
      return false;
    }
    try (var files = Files.list(log())) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith("log_"));
    }
  }

  /** Returns the directory of the fully downloaded backup state for an in-place restore. */
  public Path restored() {
    return root.resolve("restored").resolve("whole");
  }

  /**
   * Returns the last log position applied to the downloaded backup state, or empty if that state is
   * missing or corrupt.
   */
  public Optional<TermIndex> restoredPosition() {
    try {
      return Files.exists(restored())
          ? Optional.of(Checkpoint.read(restored()).applied())
          : Optional.empty();
    } catch (CorruptStateException e) {
      return Optional.empty();
    }
  }

  /** Deletes the downloaded backup state, including a partial download. */
  public void discardRestored() throws IOException {
    DurableFiles.deleteTree(root.resolve("restored"));
  }

  Path raftMeta() {
    return log().resolve("raft-meta");
  }

  /**
   * Returns the marker file that earlier Quorate versions created when they considered the Raft log
   * damaged.
   */
  Path damagedMarker() {
    return root.resolve("DAMAGED");
  }
}
