package io.quorate.command;

import java.util.List;

/**
 * A Raft log entry. It contains commands from any number of clients, which are applied in order as
 * one write batch.
 *
 * @param version the version of the entry's format and of the semantics of its commands, 1 to
 *     {@link #VERSION}
 * @param timeMs the cluster time assigned by the leader, which never decreases within a log
 * @param wallMs the leader's wall-clock time, for display and for the first revision of an epoch
 * @param commands the commands, at most {@link Limits#ENTRY_COMMANDS}
 * @param tentative whether the leader may acknowledge unconditional puts before the entry is
 *     applied. Such puts are never postponed to a later entry, even if this entry exceeds its work
 *     limit.
 * @param revisionBase a number that the revisions of this and all later entries exceed, or 0
 */
public record Entry(
    int version,
    long timeMs,
    long wallMs,
    List<ProposedCommand> commands,
    boolean tentative,
    long revisionBase) {
  /**
   * The latest entry version. Increment it whenever an older release would compute a different
   * state from an entry. The semantics of existing versions must never change, because all nodes
   * must agree on them.
   */
  public static final int VERSION = 9;

  /**
   * The first log entry format version that stores all of an entry's results for a client session
   * in one record, instead of one record per operation.
   */
  public static final int RESULTS_PER_ENTRY = 2;

  /**
   * The first log entry format version in which the command that opens a client session may specify
   * the session ID.
   */
  public static final int EXPLICIT_SESSION_IDS = 3;

  /**
   * The first log entry format version that can define the in-sync replica set of a primary-replica
   * cluster.
   */
  public static final int REPLICA_SETS = 4;

  /** The first log entry format version that supports collections and documents. */
  public static final int DOCUMENTS = 5;

  /**
   * The first log entry format version in which a collection may declare fields for full-text
   * search.
   */
  public static final int TEXT_FIELDS = 6;

  /**
   * The first log entry format version that limits the reads and writes that applying one entry may
   * perform (docs/design/write-path.md).
   */
  public static final int BOUNDED_WORK = 7;

  /**
   * The first log entry format version in which a batch of documents may be empty, and an upsert
   * may contain the same document ID more than once.
   */
  public static final int FLEXIBLE_BATCHES = 7;

  /**
   * The first log entry format version in which the change log also records attempts to delete keys
   * and documents that do not exist.
   */
  public static final int DELETE_TARGETS = 7;

  /**
   * The first log entry format version in which new collections use version 2 of the full-text
   * analyzer.
   */
  public static final int TEXT_ANALYZER_2 = 7;

  /**
   * The first log entry format version of the releases that can change the replication mode at run
   * time. A node that supports this version uses the replication mode recorded for the current
   * epoch, not the one in its configuration.
   */
  public static final int RECORDED_MODE = 7;

  /**
   * The first log entry format version that can change the access control policy, and in which
   * sessions and leases have owners.
   */
  public static final int ACCESS_CONTROL = 8;

  /** The first log entry format version in which an operation may have an idempotency key. */
  public static final int IDEMPOTENCY_KEYS = 9;

  /**
   * The first log entry format version in which writes have revisions and keys can have a time to
   * live. Once a log contains such an entry, later entries of any version get revisions too.
   */
  public static final int REVISIONS = 9;

  /**
   * The first log entry format version that supports nested metadata, {@code $contains} in deletes,
   * document updates, embedders, and changes to the indexes of a collection.
   */
  public static final int DOCUMENT_UPDATES = 9;

  public Entry {
    if (version < 1 || version > VERSION) {
      throw new UnknownEntryVersionException(version);
    }
    if (revisionBase < 0 || (revisionBase != 0 && version < REVISIONS)) {
      throw new InvalidCommandException(
          "a log entry of version %d cannot have the revision base %d"
              .formatted(version, revisionBase));
    }
    commands = List.copyOf(commands);
    if (commands.size() > Limits.ENTRY_COMMANDS) {
      throw new TooLargeException(
          "log entry has "
              + commands.size()
              + " commands, but at most "
              + Limits.ENTRY_COMMANDS
              + " are allowed");
    }
    for (ProposedCommand proposed : commands) {
      if (version < proposed.command().minEntryVersion()) {
        throw new InvalidCommandException(
            "a log entry of version %d cannot contain the command %s"
                .formatted(version, proposed.command().getClass().getSimpleName()));
      }
      if (version < IDEMPOTENCY_KEYS && proposed.idempotencyKey() != null) {
        throw new InvalidCommandException(
            "a log entry of version %d cannot contain an idempotency key".formatted(version));
      }
      if (version < ACCESS_CONTROL && !proposed.requester().isNone()) {
        throw new InvalidCommandException(
            "a log entry of version %d cannot name the user of a command".formatted(version));
      }
    }
  }

  /**
   * Returns a copy of this entry with only the membership, settings and access control commands,
   * for a witness (a voter that stores no user data) to apply. Returns this entry itself if it
   * contains only such commands.
   */
  public Entry withoutData() {
    List<ProposedCommand> clusterCommands =
        commands.stream().filter(proposed -> !proposed.command().isDataCommand()).toList();
    return clusterCommands.size() == commands.size()
        ? this
        : new Entry(version, timeMs, wallMs, clusterCommands, tentative, revisionBase);
  }

  /**
   * Creates an entry of the latest version. Use only if every node that applies the entry supports
   * that version.
   */
  public Entry(long timeMs, long wallMs, List<ProposedCommand> commands) {
    this(VERSION, timeMs, wallMs, commands);
  }

  /** Creates an entry whose commands are acknowledged only after they are applied. */
  public Entry(int version, long timeMs, long wallMs, List<ProposedCommand> commands) {
    this(version, timeMs, wallMs, commands, false, 0);
  }
}
