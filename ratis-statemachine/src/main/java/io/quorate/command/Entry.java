package io.quorate.command;

import java.util.List;
import java.util.function.Predicate;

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
   * The latest entry version, which is also the newest state format. Increment it whenever an older
   * release would compute a different state from an entry, or misread the records that it writes.
   * The semantics of existing versions must never change, because all nodes must agree on them.
   *
   * <p>Version 2 counts the whole size of results and sessions and the check of a replay as work,
   * limits the results that replays add to a session, and never nests the results of resolves.
   *
   * <p>Version 3 has the large operations of {@link io.quorate.store.WorkBudget.Limit}, and allows
   * longer keys, longer leases, larger transactions, and colons in user names. It adds aliases,
   * fences and the revisions of collections, protects the model of stored vectors, and deletes
   * dropped indexes before it builds others.
   */
  public static final int VERSION = latestVersion();

  /** A method keeps the compiler from inlining the version, so that upgrade tests can raise it. */
  private static int latestVersion() {
    return 3;
  }

  public Entry {
    if (version < 1 || version > VERSION) {
      throw new UnknownEntryVersionException(version);
    }
    if (revisionBase < 0) {
      throw new InvalidCommandException(
          "the revision base must not be negative; found " + revisionBase);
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
  }

  /**
   * Returns a copy of this entry with only the membership, settings and access control commands,
   * for a witness (a voter that stores no user data) to apply. Returns this entry itself if it
   * contains only such commands.
   */
  public Entry withoutData() {
    return filter(proposed -> !proposed.command().isDataCommand());
  }

  /** Returns an entry with only the matching commands, which is this one if all of them match. */
  public Entry filter(Predicate<ProposedCommand> keep) {
    List<ProposedCommand> kept = commands.stream().filter(keep).toList();
    return kept.size() == commands.size()
        ? this
        : new Entry(version, timeMs, wallMs, kept, tentative, revisionBase);
  }

  /**
   * Creates an entry of the latest version. Use only if every node that applies the entry supports
   * that version.
   */
  public Entry(long timeMs, long wallMs, List<ProposedCommand> commands) {
    this(VERSION, timeMs, wallMs, commands, false, 0);
  }
}
