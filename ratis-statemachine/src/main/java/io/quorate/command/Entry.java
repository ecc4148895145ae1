package io.quorate.command;

import java.util.List;

/**
 * One log entry: commands of many clients, applied in order as one write batch.
 *
 * @param version of the log's form and of what its commands mean, 1 to {@link #VERSION}
 * @param timeMs cluster time, stamped by the leader: never goes back within a log
 * @param wallMs the leader's wall clock, for display only
 * @param commands at most {@link Limits#ENTRY_COMMANDS}
 * @param tentative the leader may acknowledge plain puts before the entry is applied, so the work
 *     budget must not defer them
 */
public record Entry(
    int version, long timeMs, long wallMs, List<ProposedCommand> commands, boolean tentative) {
  /**
   * The newest version; raised when an older program would compute another state from an entry.
   * What entries of an older one mean never changes: nodes must agree on it.
   */
  public static final int VERSION = 7;

  /** From this version on, what an entry records for a session is one record. */
  public static final int RESULTS_TOGETHER = 2;

  /** From this version on, a session has the id that its command names. */
  public static final int SESSION_IDS_NAMED = 3;

  /** From this version on, an entry may say who belongs to a group with one primary. */
  public static final int REPLICA_SETS = 4;

  /** From this version on, an entry may hold collections and documents. */
  public static final int DOCUMENTS = 5;

  /** From this version on, a collection may have text fields. */
  public static final int TEXTS = 6;

  /** From this version on, the work that an entry does is limited by a budget (design 035). */
  public static final int BOUNDED_WORK = 7;

  /** From this version on, a document batch may be empty, and an upsert may repeat an ID. */
  public static final int FLEXIBLE_BATCHES = 7;

  /** From this version on, the change log records deletes of absent keys and documents. */
  public static final int DELETE_TARGETS = 7;

  /** From this version on, a new collection with text fields uses text analyzer 2. */
  public static final int TEXT_ANALYZER_2 = 7;

  /** Members that apply this version obey the replication mode that an epoch records. */
  public static final int RECORDED_MODE = 7;

  public Entry {
    if (version < 1 || version > VERSION) {
      throw new UnknownEntryVersionException(version);
    }
    commands = List.copyOf(commands);
    if (commands.size() > Limits.ENTRY_COMMANDS) {
      throw new TooLargeException(
          "entry of "
              + commands.size()
              + " commands; at most "
              + Limits.ENTRY_COMMANDS
              + " are allowed");
    }
    for (ProposedCommand proposed : commands) {
      if (version < proposed.command().since()) {
        throw new InvalidCommandException(
            "an entry of version %d cannot hold %s"
                .formatted(version, proposed.command().getClass().getSimpleName()));
      }
    }
  }

  /**
   * What a member takes of it that keeps no data: who belongs to the cluster, and its settings. The
   * same where there is nothing else.
   */
  public Entry withoutData() {
    List<ProposedCommand> rest =
        commands.stream().filter(proposed -> !proposed.command().isOfData()).toList();
    return rest.size() == commands.size()
        ? this
        : new Entry(version, timeMs, wallMs, rest, tentative);
  }

  /** An entry of today, where everybody who applies it is of today. */
  public Entry(long timeMs, long wallMs, List<ProposedCommand> commands) {
    this(VERSION, timeMs, wallMs, commands);
  }

  /** Creates an entry of which no command is acknowledged before it is applied. */
  public Entry(int version, long timeMs, long wallMs, List<ProposedCommand> commands) {
    this(version, timeMs, wallMs, commands, false);
  }
}
