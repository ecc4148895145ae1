package io.quorate.server.api;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Creates and lists backups in a node's configured repository. A caller cannot name another
 * location, and so cannot make the node write to arbitrary paths or buckets. Thread-safe.
 */
public interface BackupApi {
  /**
   * Starts a backup of this node in the background. Blocks while it checks the repository.
   *
   * @param dryRun whether to only describe the backup
   * @param initialize whether to accept a directory that is not a repository yet
   * @throws RequestException {@code REFUSED} if the backup cannot start
   */
  BackupPlan start(boolean dryRun, boolean initialize);

  /** Returns the arguments of the CLI command that creates the same backup as {@link #start}. */
  String command();

  /** Lists the backups. Does not block, and reports an unreadable repository in the result. */
  CompletableFuture<BackupList> list(Deadline deadline);

  /** The progress of a requested backup. */
  enum BackupState {
    PLANNED,
    RUNNING,
    DONE,
    FAILED
  }

  /** A backup that has started, or that a dry run has planned. */
  record BackupPlan(
      @JsonPropertyDescription("planned after a dry run, and otherwise running") BackupState state,
      @JsonPropertyDescription("the node that is backed up") String node,
      String repository,
      @JsonPropertyDescription("the size of the node's database files") long dataBytes,
      @JsonPropertyDescription("whether the backup initializes the repository") boolean initialize,
      String message) {}

  /** The last backup that was requested from a node since it started. */
  record RequestedBackup(
      @JsonPropertyDescription("running, done or failed") BackupState state,
      String node,
      @JsonPropertyDescription("the ID of the backup, once it is done") @Nullable String id,
      @JsonPropertyDescription("the start time in milliseconds since 1970") long startedMs,
      String message) {}

  /** A backup in the repository. Its details are absent if its manifest cannot be read. */
  record StoredBackup(
      String id,
      @JsonPropertyDescription("the ID of the cluster that was backed up") @Nullable String groupId,
      @JsonPropertyDescription("the creation time in milliseconds since 1970")
          @Nullable Long timeMs,
      @JsonPropertyDescription("the size of its files, which other backups may share")
          @Nullable Long bytes,
      @JsonPropertyDescription("the node that was backed up") @Nullable String node,
      @JsonPropertyDescription("the term of its last log entry") @Nullable Long term,
      @JsonPropertyDescription("the index of its last log entry") @Nullable Long index,
      @JsonPropertyDescription("whether the backup schedule created it") boolean scheduled,
      @JsonPropertyDescription("whether a restore or a forced promotion discarded its history")
          boolean abandoned,
      @JsonPropertyDescription("why it cannot be restored; absent if no problem is known")
          @Nullable String problem) {}

  /** The contents of a node's repository, and the state of its last requested backup. */
  record BackupList(
      @JsonPropertyDescription("absent if this node has no backup.repository")
          @Nullable String repository,
      @Nullable RequestedBackup current,
      @JsonPropertyDescription("the backups, newest first") List<StoredBackup> backups,
      @JsonPropertyDescription("why the repository could not be listed") @Nullable String error) {
    /** The response of a node that has no repository. */
    public static final BackupList NONE = new BackupList(null, null, List.of(), null);
  }
}
