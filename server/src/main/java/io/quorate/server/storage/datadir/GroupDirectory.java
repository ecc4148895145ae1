package io.quorate.server.storage.datadir;

import io.quorate.command.TermIndex;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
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
  private static final String DISCARDED_REVISION = "discarded-revision";
  private static final String ARCHIVE_REPOSITORY = "archive-repository";

  /** Returns the directory of the Raft log and vote. Ratis prescribes its name. */
  public Path log() {
    return root.resolve("current");
  }

  public Path state() {
    return root.resolve("state");
  }

  /** Returns the file that holds a copy of the latest applied access control policy. */
  public Path authPolicy() {
    return root.resolve("auth-policy");
  }

  /**
   * Returns the file that records the log index of the last snapshot installed from another member.
   */
  public Path installedSnapshot() {
    return root.resolve("installed-snapshot");
  }

  /**
   * Records that a snapshot with the given log index was installed. Afterward, an empty Raft log is
   * considered valid only if the applied index equals this index.
   */
  public void markInstalled(long index) throws IOException {
    DurableFiles.replace(
        installedSnapshot(), Long.toString(index).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the index that {@link #markInstalled} last recorded, or -1 if there is none. */
  public long installedIndex() throws IOException {
    Path mark = installedSnapshot();
    return Files.exists(mark) ? Long.parseLong(Files.readString(mark).strip()) : -1;
  }

  /**
   * Atomically replaces the state, including its Raft configuration. The Raft member must be
   * stopped. When it starts, it discards a log that does not match the new state.
   *
   * @throws CorruptStateException if the snapshot is damaged, in which case the state is unchanged
   */
  public void install(Checkpoint snapshot) throws IOException {
    markInstalled(snapshot.applied().index());
    new StateDirectory(state()).install(snapshot);
  }

  /** Returns the highest revision that a rollback or a restore has discarded here, or 0. */
  public long discardedRevision() throws IOException {
    Path file = root.resolve(DISCARDED_REVISION);
    try {
      return Files.exists(file) ? Long.parseLong(Files.readString(file).strip()) : 0;
    } catch (NumberFormatException e) {
      throw new IOException(file + " is damaged: it must contain a revision", e);
    }
  }

  /** Records the revision of a state that is about to be discarded, so that it is not reused. */
  public void markDiscarded(long revision) throws IOException {
    if (revision > discardedRevision()) {
      DurableFiles.replace(
          root.resolve(DISCARDED_REVISION),
          Long.toString(revision).getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns the location of the backup repository to which this node has archived the log. */
  public Optional<String> archiveRepository() throws IOException {
    Path file = root.resolve(ARCHIVE_REPOSITORY);
    return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
  }

  public void markArchivedTo(String repository) throws IOException {
    DurableFiles.replace(
        root.resolve(ARCHIVE_REPOSITORY), repository.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns whether this node is a witness, which stores the Raft log but no user data. The role is
   * fixed at first startup, so that a witness's empty database is never mistaken for a complete
   * copy.
   *
   * @param configuredAsWitness whether the node is configured as a witness; used only if the
   *     directory has no data or log yet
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

  /**
   * Returns the directory that holds a downloaded backup until it is restored into the running
   * cluster.
   */
  public Path restored() {
    return root.resolve("restored").resolve("snapshot");
  }

  /**
   * Returns the term and index of the last log entry in the backup downloaded for a restore, or
   * empty if the download is missing or corrupt.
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

  /** Deletes the backup that was downloaded for a restore, even if the download is incomplete. */
  public void discardRestored() throws IOException {
    DurableFiles.deleteTree(root.resolve("restored"));
  }

  Path raftMeta() {
    return log().resolve("raft-meta");
  }
}
