package io.quorate.server.backup.restore;

import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.BackupStore.Listed;
import io.quorate.server.backup.CatalogEntry;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Selects a backup to restore, without regard to the archive. Not thread-safe. */
public final class BackupFinder {
  private final BackupStore store;

  public BackupFinder(BackupStore store) {
    this.store = store;
  }

  /**
   * Returns the latest backup on the current timeline (the cluster's history, excluding writes
   * discarded by restores). If that backup is unusable, this method fails rather than silently
   * losing writes by returning an older one.
   *
   * @throws RequestException NOT_FOUND if there is no backup; DATA_CORRUPT if the backup cannot be
   *     restored; REFUSED if it needs another encryption key, or if several clusters are using the
   *     repository
   */
  public BackupManifest newest() throws IOException {
    BackupCatalog catalog = store.catalog();
    return restorable(catalog, latestOnTimeline(catalog), "the current timeline");
  }

  /**
   * Returns the cluster whose timeline is current.
   *
   * @throws RequestException as {@link #newest()}
   */
  BackupCatalog.Cluster currentCluster(BackupCatalog catalog) {
    Optional<CatalogEntry> latest = latestOnTimeline(catalog);
    return catalog.current().stream()
        .filter(cluster -> latest.filter(cluster::contains).isPresent())
        .max(Comparator.comparingLong(BackupCatalog.Cluster::last))
        .orElseThrow(() ->
            RequestException.notFound(
                catalog.backups().isEmpty()
                    ? "there is no backup in %s yet, and the archive cannot be restored without one; `quorate status` shows why a base backup is missing"
                        .formatted(store.repository())
                    : "there is no backup on the current timeline in " + store.repository()));
  }

  /**
   * Returns the latest backup on the current timeline that matches a filter.
   *
   * @param description describes the filter in error messages
   * @throws RequestException as {@link #newest()}
   */
  public BackupManifest newestOnTimeline(String description, Predicate<CatalogEntry> filter)
      throws IOException {
    BackupCatalog catalog = store.catalog();
    return restorable(
        catalog, latestOnTimeline(catalog, filter), description + " on the current timeline");
  }

  /**
   * Returns the backup with the highest log index that matches a filter, on any timeline.
   *
   * @param description describes the filter in error messages
   * @throws RequestException as {@link #newest()}
   */
  public BackupManifest newest(String description, Predicate<CatalogEntry> filter)
      throws IOException {
    BackupCatalog catalog = store.catalog();
    return restorable(
        catalog,
        catalog.backups().stream()
            .sorted(BackupCatalog.BY_INDEX.reversed())
            .filter(filter)
            .findFirst(),
        description);
  }

  /**
   * Returns the IDs of the backups that are newer than the given one but contain writes that a
   * restore or a forced promotion later discarded.
   */
  public List<String> abandonedSince(BackupManifest backup) throws IOException {
    BackupCatalog catalog = store.catalog();
    return catalog.backups().stream()
        .dropWhile(entry -> !entry.id().equals(backup.id()))
        .skip(1)
        .filter(catalog::isAbandoned)
        .map(CatalogEntry::id)
        .toList();
  }

  private Optional<CatalogEntry> latestOnTimeline(BackupCatalog catalog) {
    Optional<CatalogEntry> latest = latestOnTimeline(catalog, _ -> true);
    for (BackupCatalog.Unknown unknown : catalog.unknown()) {
      if (latest.map(unknown::mayBeNewerThan).orElse(true)) {
        throw store.problem(unknown);
      }
    }
    return latest;
  }

  private Optional<CatalogEntry> latestOnTimeline(
      BackupCatalog catalog, Predicate<CatalogEntry> filter) {
    BackupStore.requireReadable(catalog);
    List<CatalogEntry> candidates =
        catalog.current().stream()
            .flatMap(it -> catalog.timeline(it).reversed().stream().filter(filter).limit(1))
            .distinct()
            .toList();
    if (candidates.size() > 1) {
      throw ambiguous(catalog);
    }
    return BackupCatalog.last(candidates);
  }

  private BackupManifest restorable(
      BackupCatalog catalog, Optional<CatalogEntry> chosen, String description) throws IOException {
    if (chosen.isPresent()) {
      return store.requireObjects(store.readManifest(chosen.get()));
    }
    List<Listed> all = store.list(catalog);
    if (all.isEmpty()) {
      throw RequestException.notFound("there is no backup in " + store.repository());
    }
    throw RequestException.notFound(
        "no backup in %s matches %s; it contains %s%s"
            .formatted(
                store.repository(),
                description,
                all.stream()
                    .map(listed -> listed.id() + (listed.abandoned() ? " (abandoned)" : ""))
                    .collect(Collectors.joining(", ")),
                all.reversed().stream()
                    .filter(listed -> listed.entry() == null)
                    .findFirst()
                    .map(listed -> ". " + listed.problem())
                    .orElse("")));
  }

  /** Returns the error for an ambiguous restore. It has a line for each cluster, oldest first. */
  private RequestException ambiguous(BackupCatalog catalog) {
    List<BackupCatalog.Cluster> clusters =
        catalog.current().stream()
            .filter(cluster -> !catalog.timeline(cluster).isEmpty())
            .sorted(Comparator.comparing(cluster -> catalog.timeline(cluster).getFirst().time()))
            .toList();
    var message =
        new StringBuilder(
            "%s has backups of %d clusters; choose one, to use its latest point by default:"
                .formatted(store.repository(), clusters.size()));
    for (BackupCatalog.Cluster cluster : clusters) {
      message.append(
          "\n  %s  %s %s"
              .formatted(
                  store.selector(cluster.groupId()),
                  RestorableRange.formatTime(
                      catalog.timeline(cluster).getFirst().time().toEpochMilli()),
                  latestPoint(cluster)));
    }
    return RequestException.refused(message.toString());
  }

  private String latestPoint(BackupCatalog.Cluster cluster) {
    try {
      RestorePlan plan = RestorePlanner.of(store.ofCluster(cluster.groupId())).latest();
      BackupManifest backup = plan.backup();
      return String.format(
          Locale.ROOT,
          "to %s: %s and %s (%.1f MiB) in the last backup, plus %s",
          RestorableRange.formatTime(
              Math.max(plan.time().toEpochMilli(), plan.chain().completeUntilMs())),
          count(backup.keys(), "key", "keys"),
          count(backup.documents(), "document", "documents"),
          backup.sizeBytes() / (double) (1 << 20),
          count(plan.entries(), "archived entry", "archived entries"));
    } catch (IOException | RequestException e) {
      return "onward, but " + ExceptionMessages.of(e);
    }
  }

  private static String count(long count, String one, String many) {
    return String.format(Locale.ROOT, "%,d %s", count, count == 1 ? one : many);
  }
}
