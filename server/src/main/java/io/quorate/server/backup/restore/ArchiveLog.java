package io.quorate.server.backup.restore;

import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.repository.ScratchDirectory;
import io.quorate.server.backup.repository.SegmentInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists the archived entries of the current timeline with their effects. The entries are replayed
 * on a backup in a temporary directory, so memory use does not depend on their number.
 */
public final class ArchiveLog {
  private ArchiveLog() {}

  /**
   * Selects entries. Times are inclusive, in milliseconds since the Unix epoch.
   *
   * @param filter the changes to look for, or null for all operations
   * @param index the only entry to list, or null for all
   */
  public record Query(@Nullable ChangeFilter filter, @Nullable Long index, long fromMs, long toMs) {
    boolean includes(long entryIndex, long wallMs) {
      return (index == null || index == entryIndex) && fromMs <= wallMs && wallMs <= toMs;
    }

    private boolean mayInclude(ArchiveChain.Link link) {
      SegmentInfo segment = link.segment();
      return index == null
          ? segment.maxWallMs() > 0 && segment.maxWallMs() >= fromMs
          : segment.previous().index() < index && index <= link.lastIndex();
    }
  }

  /**
   * Passes the matching entries to a consumer, oldest first.
   *
   * @return the gaps in the queried period, whose entries could not be searched
   * @throws RequestException NOT_FOUND if there is no archive or it lacks the queried index, and
   *     otherwise as a restore
   */
  public static List<RestorableRange> read(
      BackupStore store, Query query, Consumer<LoggedEntry> consumer) throws IOException {
    RestorePlanner planner = RestorePlanner.of(store);
    if (!planner.hasArchive()) {
      throw RequestException.notFound(
          "there is no archived log in %s; set backup.archive to archive it"
              .formatted(store.repository()));
    }
    planner.requireUsableBackup();
    boolean found = false;
    for (ArchiveBranch branch : planner.currentBranches()) {
      long start = -1;
      long end = -1;
      for (ArchiveChain.Link link : branch.chain().links()) {
        if (query.mayInclude(link)) {
          start = start < 0 ? link.segment().previous().index() : start;
          end = link.lastIndex();
        }
        if (link.segment().maxWallMs() > query.toMs()) {
          break;
        }
      }
      start = Math.max(start, branch.base().index());
      end = query.index() == null ? end : Math.min(end, query.index());
      if (start < end) {
        found = true;
        replay(store, planner.plan(branch, start, end, false), new EntryInspector(query, consumer));
      }
    }
    if (query.index() != null && !found) {
      throw planner.notFound("entry %d cannot be listed".formatted(query.index()), "");
    }
    return planner.ranges().stream()
        .filter(range -> range.kind() == RestorableRange.Kind.GAP && query.index() == null)
        .filter(gap -> gap.fromMs() <= query.toMs())
        .filter(gap -> gap.toMs() == 0 || gap.toMs() >= query.fromMs())
        .toList();
  }

  private static void replay(BackupStore store, RestorePlan plan, EntryInspector inspector)
      throws IOException {
    try (var scratch = new ScratchDirectory()) {
      Path state = Files.createDirectory(scratch.directory().resolve("state"));
      BackupStore.requireSpace(state, plan.backup().sizeBytes());
      store.assemble(plan.backup().files(), state, true);
      var _ = ArchiveReplay.advance(store, plan, state, 0, inspector);
    }
  }
}
