package io.quorate.server.backup.restore;

import io.quorate.command.TermIndex;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.repository.ArchiveChain;
import java.time.Instant;
import java.util.List;

/**
 * The state that a restore produces: a base backup, and the archived entries to replay on it.
 * {@link RestorePlanner} computes a plan, and {@link RestoreJob} carries it out.
 *
 * @param chain the segments that lead from the backup to the target
 * @param time the wall-clock time of the last replayed entry, or the backup's creation time if no
 *     replayed entry has a time
 * @param latest whether the plan is known to end at the latest point of the current timeline
 */
public record RestorePlan(BackupManifest backup, ArchiveChain chain, Instant time, boolean latest) {
  /** Returns the plan that restores exactly one backup. */
  public static RestorePlan of(BackupManifest backup) {
    var position = new TermIndex(backup.term(), backup.index());
    return new RestorePlan(backup, new ArchiveChain(position, List.of()), backup.time(), false);
  }

  /** Returns the position of the last entry that the restored state includes. */
  public TermIndex target() {
    return chain.end();
  }

  /** Returns the number of archived entries to replay. */
  public long entries() {
    return target().index() - backup.index();
  }

  /** Returns the parts of the chain that have entries to replay. */
  public List<ArchiveChain.Link> segments() {
    return chain.links().stream()
        .filter(link -> link.lastIndex() > link.segment().previous().index())
        .filter(link -> link.lastIndex() > backup.index())
        .toList();
  }
}
