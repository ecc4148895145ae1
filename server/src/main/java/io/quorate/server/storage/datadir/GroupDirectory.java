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

/** What this node keeps of one group: {@code groups/GROUP/} in its data directory. */
public record GroupDirectory(Path root) {
  /** The log, and the vote. Ratis makes this name. */
  public Path log() {
    return root.resolve("current");
  }

  public Path state() {
    return root.resolve("state");
  }

  /** A file: index of the last checkpoint of another member that became the state. */
  public Path installedCheckpoint() {
    return root.resolve("installed-checkpoint");
  }

  /** From here on an empty log is right for a state at this index, and for no other. */
  public void markInstalled(long index) throws IOException {
    DurableFiles.replace(
        installedCheckpoint(), Long.toString(index).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Whether this node keeps the group's log and none of its data. What it was at first counts: a
   * state that lacks data must never be taken for one that has it.
   *
   * @param intended what the configuration says; counts while there is no state
   */
  public boolean isWitness(boolean intended) throws IOException {
    Path mark = root.resolve("witness");
    if (intended && Files.notExists(mark) && isNew()) {
      DurableFiles.replace(mark, new byte[0]);
    }
    return Files.exists(mark);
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

  /** The state of a backup that this node has copied, whole, for a restore in place. */
  public Path restored() {
    return root.resolve("restored").resolve("whole");
  }

  /** The last entry of that state; empty = there is none, or it is damaged. */
  public Optional<TermIndex> restoredEnd() {
    try {
      return Files.exists(restored())
          ? Optional.of(Checkpoint.read(restored()).applied())
          : Optional.empty();
    } catch (CorruptStateException damaged) {
      return Optional.empty();
    }
  }

  /** Deletes that state, also one that is being copied. */
  public void discardRestored() throws IOException {
    DurableFiles.deleteTree(root.resolve("restored"));
  }

  Path raftMeta() {
    return log().resolve("raft-meta");
  }

  /** The file with which earlier versions marked a log that they considered damaged. */
  Path damaged() {
    return root.resolve("DAMAGED");
  }
}
