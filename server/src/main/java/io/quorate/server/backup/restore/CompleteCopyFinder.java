package io.quorate.server.backup.restore;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.repository.ArchiveChain;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest point that can be loaded from a repository that may be half copied or damaged.
 * Unlike a restore, it falls back to earlier points of the current timeline, and reports why. It
 * never writes to the repository.
 */
public final class CompleteCopyFinder {
  /** Limits the work for a damaged repository, because each attempt may copy a whole backup. */
  private static final int MAX_FALLBACKS = 4;

  private CompleteCopyFinder() {}

  /** Loads the state of a plan. */
  public interface Loader<T> {
    /**
     * Loads a plan, or throws DATA_CORRUPT to have an earlier one tried.
     *
     * @param skipped why the latest point could not be loaded, or null if this plan is that point
     */
    T load(RestorePlan plan, @Nullable String skipped) throws IOException;
  }

  /**
   * Offers plans to a loader, newest first, until it accepts one.
   *
   * @throws RequestException the problem of the latest point, if no point can be loaded
   */
  public static <T> T load(BackupStore store, Loader<T> loader) throws IOException {
    RestorePlanner planner = RestorePlanner.of(store);
    RestorePlan latest = null;
    RequestException problem;
    try {
      latest = planner.latest();
      return loader.load(latest, null);
    } catch (RequestException e) {
      problem = requireDamage(e);
    }
    // The advice that follows the first sentence names options of `backup restore`.
    String skipped = problem.error().getMessage().replaceFirst("(?s)\\. [A-Z].*", "");
    for (RestorePlan candidate : candidates(store, planner)) {
      try {
        RestorePlan plan = withoutDamagedSegments(store, candidate);
        if (latest == null
            || !plan.backup().equals(latest.backup())
            || !plan.target().equals(latest.target())) {
          return loader.load(plan, skipped);
        }
      } catch (RequestException e) {
        var _ = requireDamage(e);
      }
    }
    throw RequestException.corrupt(skipped);
  }

  /**
   * Returns the archived segments that lead from a position to a plan's target, which may be many
   * fewer bytes than the plan's backup. Returns empty if there are none.
   */
  public static Optional<ArchiveChain> continuation(
      BackupStore store, TermIndex position, RestorePlan plan) throws IOException {
    var archive = store.archive();
    return ArchiveChain.between(
        position,
        plan.target(),
        archive.list(plan.backup().groupId()).stream().filter(archive::canRead).toList());
  }

  /**
   * Returns whether the repository records that a restore or a forced promotion has discarded a
   * position. An outdated copy of the repository merely ends before the position.
   */
  public static boolean isDiscarded(BackupStore store, String groupId, TermIndex position)
      throws IOException {
    return store
        .catalog()
        .cluster(groupId)
        .map(BackupCatalog.Cluster::head)
        .filter(head -> head.term() > position.term())
        .filter(head -> !head.timeline().contains(groupId, position.term(), position.index()))
        .isPresent();
  }

  private static RequestException requireDamage(RequestException failure) {
    if (failure.error().getCode() != ErrorCode.DATA_CORRUPT) {
      throw failure;
    }
    return failure;
  }

  /** Returns a plan for each of the last backups on the current timeline, newest first. */
  private static List<RestorePlan> candidates(BackupStore store, RestorePlanner planner)
      throws IOException {
    BackupStore.requireReadable(store.catalog());
    List<RestorePlan> plans = new ArrayList<>();
    if (planner.hasArchive()) {
      for (ArchiveBranch branch : planner.currentBranches().reversed()) {
        long end = branch.chain().end().index();
        for (long start = end; start >= branch.base().index() && plans.size() < MAX_FALLBACKS; ) {
          plans.add(planner.plan(branch, start, end, false));
          start = plans.getLast().backup().index() - 1;
        }
      }
    } else {
      for (BackupStore.Listed listed : store.list().reversed()) {
        BackupManifest backup = listed.backup();
        if (backup != null && listed.isRestorable() && !listed.abandoned()) {
          plans.add(RestorePlan.of(backup));
        }
      }
    }
    return plans.subList(0, Math.min(plans.size(), MAX_FALLBACKS));
  }

  /** Shortens a plan so that it ends before the first segment that cannot be read. */
  private static RestorePlan withoutDamagedSegments(BackupStore store, RestorePlan plan)
      throws IOException {
    var archive = store.archive();
    TermIndex reached = plan.chain().start();
    for (ArchiveChain.Link link : plan.segments()) {
      try {
        var _ = archive.read(link.segment());
      } catch (RequestException e) {
        var _ = requireDamage(e);
        return RestorePlanner.atPosition(store, plan.backup(), reached);
      }
      reached = link.end();
    }
    return plan;
  }
}
