package io.quorate.server.backup;

import static java.util.stream.Collectors.toSet;

import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore.Listed;
import io.quorate.server.backup.repository.FileRepository;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.storage.datadir.FormatMarker;
import io.quorate.store.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Deletes expired backups, and every object that no remaining backup needs.
 *
 * @param keep how many restorable backups in scope to keep on each active timeline; at least 1
 * @param scope the backups that count toward {@code keep} and may be deleted
 * @param unreadable whether expired backups whose manifest cannot be read are deleted too
 * @param verified a backup that was just verified and need not be read again
 */
record PruneJob(
    BackupStore store,
    int keep,
    Predicate<CatalogEntry> scope,
    boolean unreadable,
    @Nullable BackupManifest verified) {
  /**
   * Matches the names of the data objects that backups write, and no other names. Capture group 1
   * is the encryption key ID.
   */
  private static final Pattern OBJECT =
      Pattern.compile(
          Repository.OBJECTS
              + "[0-9a-f]{64}(?:\\.([0-9a-f]{8}))?(?:"
              + FileRepository.PARTIAL
              + ")?");

  BackupStore.Pruned run() throws IOException {
    try (Closeable _ = store.repository().lock(Repository.Operation.PRUNE)) {
      BackupCatalog catalog = store.catalog();
      store.requireKey(catalog);
      BackupStore.requireReadable(catalog);
      List<Listed> all = store.list(catalog);
      Repository raw = store.repository().withoutKey();
      // Without the marker, the directory may have been named by mistake.
      boolean isMarked = raw.contains(FormatMarker.NAME);
      // Encrypted backups are staged elsewhere, so the directory could only be somebody else's.
      if (isMarked && store.keyId().isEmpty()) {
        DurableFiles.deleteTree(raw.scratch());
      }
      if (all.isEmpty()) {
        // A catalog entry shows that there has been a backup, whose manifest may only be misplaced.
        LongSummaryStatistics objects =
            isMarked && raw.list(CatalogStore.PREFIX).isEmpty()
                ? deleteObjects(all)
                : new LongSummaryStatistics();
        return new BackupStore.Pruned(
            List.of(), Math.toIntExact(objects.getCount()), 0, objects.getSum(), List.of());
      }
      Set<CatalogEntry> restorable = entries(all, Listed::isRestorable);
      Set<CatalogEntry> readable = entries(all, listed -> listed.backup() != null);
      BackupCatalog.Retention retention =
          catalog.retain(
              keep,
              scope.and(restorable::contains),
              scope.and(entry -> unreadable || readable.contains(entry)));
      for (Listed listed : all) {
        if (listed.entry() != null && retention.successors().contains(listed.entry())) {
          requireRestorable(Objects.requireNonNull(listed.backup()));
        }
      }
      Set<String> expired = expiredManifests(catalog, retention);
      return delete(all.stream().filter(listed -> expired.contains(listed.name())).toList());
    }
  }

  private static Set<CatalogEntry> entries(List<Listed> all, Predicate<Listed> filter) {
    return all.stream().filter(filter).map(Listed::entry).filter(Objects::nonNull).collect(toSet());
  }

  private Set<String> expiredManifests(BackupCatalog catalog, BackupCatalog.Retention retention) {
    Set<String> names = new HashSet<>();
    retention.expired().forEach(entry -> names.add(entry.manifest()));
    if (unreadable && retention.satisfied()) {
      List<CatalogEntry> kept =
          catalog.backups().stream().filter(entry -> !names.contains(entry.manifest())).toList();
      catalog.unknown().stream()
          .filter(unknown -> kept.stream().noneMatch(unknown::mayBeNewerThan))
          .forEach(unknown -> names.add(unknown.manifest()));
    }
    return names;
  }

  private void requireRestorable(BackupManifest latest) throws IOException {
    try {
      if (!latest.equals(verified)) {
        store.verify(latest);
      }
    } catch (RequestException e) {
      throw RequestException.corrupt(
          "nothing was deleted because the latest backup cannot be restored: %s. Create a new backup first"
              .formatted(e.error().getMessage()));
    }
  }

  /**
   * Deletes the expired backups. Manifests are deleted before data files, so that an interruption
   * never leaves a listed backup with missing files.
   */
  private BackupStore.Pruned delete(List<Listed> expired) throws IOException {
    for (Listed listed : expired) {
      store.repository().delete(listed.name());
    }
    // List the backups again before deleting objects, in case the storage server's first listing
    // was incomplete.
    List<Listed> remaining = store.list();
    LongSummaryStatistics objects = deleteObjects(remaining);
    store.catalogStore().deleteObsolete();
    // The position of a backup without a catalog entry is unknown, so it may need any segment.
    LongSummaryStatistics segments =
        remaining.stream().anyMatch(listed -> listed.entry() == null)
            ? new LongSummaryStatistics()
            : new ArchivePruner(store)
                .run(
                    List.copyOf(entries(remaining, _ -> true)),
                    entries(expired, _ -> true).stream()
                        .map(CatalogEntry::groupId)
                        .collect(toSet()));
    return new BackupStore.Pruned(
        expired.stream().map(Listed::id).toList(),
        Math.toIntExact(objects.getCount()),
        Math.toIntExact(segments.getCount()),
        objects.getSum() + segments.getSum(),
        remaining.stream().filter(listed -> listed.backup() == null).map(Listed::id).toList());
  }

  /**
   * Deletes the objects that no backup references, including the uploads of failed backups, and
   * returns their sizes. No running backup can need them: the repository lock keeps backups from
   * starting, and a backup whose lock has expired cannot commit.
   */
  private LongSummaryStatistics deleteObjects(List<Listed> remaining) throws IOException {
    var deleted = new LongSummaryStatistics();
    Set<String> used = new HashSet<>();
    // A manifest that cannot be read may refer to any object encrypted with the same key.
    Set<String> keysInUse = new HashSet<>();
    for (Listed listed : remaining) {
      if (listed.backup() != null) {
        listed.backup().files().forEach(it -> used.add(store.repository().storedName(it.object())));
      } else if (listed.entry() != null) {
        keysInUse.add(listed.entry().keyId());
      } else {
        return deleted;
      }
    }
    Repository raw = store.repository().withoutKey();
    for (Map.Entry<String, Long> object : raw.list(Repository.OBJECTS).entrySet()) {
      Matcher name = OBJECT.matcher(object.getKey());
      if (name.matches()
          && !used.contains(object.getKey())
          && !keysInUse.contains(Objects.requireNonNullElse(name.group(1), ""))) {
        raw.delete(object.getKey());
        deleted.accept(object.getValue());
      }
    }
    return deleted;
  }
}
