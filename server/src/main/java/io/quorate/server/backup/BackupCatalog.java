package io.quorate.server.backup;

import static java.util.stream.Collectors.groupingBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of the backups and restores recorded in a repository. It determines which
 * backups have expired, and which timeline (a history of the data, which branches at each restore)
 * is current. See docs/development/design/backups.md.
 *
 * <p>Entries of one cluster are ordered by log position, and entries of different clusters by
 * sequence number. Timestamps are used only for backups whose entry is lost.
 */
public final class BackupCatalog {
  /** Orders the entries of the backup catalog by when they were written. */
  static final Comparator<CatalogEntry> BY_SEQUENCE =
      Comparator.comparingLong(CatalogEntry::sequence).thenComparing(CatalogEntry::id);

  /**
   * Orders catalog entries by log index. Within one history this is chronological, because the log
   * index keeps increasing after a restore.
   */
  public static final Comparator<CatalogEntry> BY_INDEX =
      Comparator.comparingLong(CatalogEntry::index).thenComparing(BY_SEQUENCE);

  private final List<CatalogEntry> backups;
  private final List<Unknown> unknown;
  private final long nextSequence;
  private final String problem;
  private final List<Cluster> clusters;
  private final List<Cluster> active;
  private final List<Cluster> current;

  /**
   * A backup manifest that has no catalog entry and cannot be read.
   *
   * @param encrypted whether the manifest is encrypted
   * @param damage a description of the corruption, or empty if the manifest could not be decrypted
   */
  public record Unknown(String id, String manifest, boolean encrypted, String damage) {
    /** Returns whether the manifest appears to need a different encryption key, or no key. */
    boolean otherKey() {
      return damage.isEmpty();
    }

    /** Returns whether this unreadable backup may be newer than the given catalog entry. */
    public boolean mayBeNewerThan(CatalogEntry entry) {
      return id.compareTo(entry.id()) > 0;
    }
  }

  /**
   * A summary of one cluster's catalog entries.
   *
   * @param head the entry with the highest log position, which defines the cluster's timeline
   * @param root the group ID of the original cluster, shared by all clusters that were restored
   *     from it
   * @param start the sequence number at which the cluster was restored, or 0 if it was bootstrapped
   *     empty
   * @param last the highest sequence number of its entries
   */
  public record Cluster(CatalogEntry head, String root, long start, long last, boolean hasBackups) {
    static Cluster of(List<CatalogEntry> entries) {
      CatalogEntry last = Collections.max(entries, BY_SEQUENCE);
      CatalogEntry first =
          entries.stream().filter(entry -> entry.sequence() > 0).min(BY_SEQUENCE).orElse(last);
      return new Cluster(
          Collections.max(
              entries, Comparator.comparingLong(CatalogEntry::term).thenComparing(BY_INDEX)),
          first.timeline().root(),
          first.timeline().startSequence(),
          last.sequence(),
          entries.stream().anyMatch(CatalogEntry::describesBackup));
    }

    public String groupId() {
      return head.groupId();
    }

    /**
     * Returns whether the other cluster has replaced this one. That is the case if both descend
     * from the same original cluster, and the other was restored after this cluster's last catalog
     * entry. A cluster without backups may be only a test restore, so any later entry of the other
     * cluster replaces it.
     */
    boolean isReplacedBy(Cluster other) {
      return root.equals(other.root) && (hasBackups ? other.start : other.last) > last;
    }

    public boolean contains(CatalogEntry backup) {
      return head.timeline().contains(backup.groupId(), backup.term(), backup.index());
    }
  }

  /**
   * Creates a catalog of the backups and restores in a repository.
   *
   * @param entries the restores, and the backups whose manifest exists
   * @param problem the reason why the most recent entry cannot be read, or empty if it can
   * @param selected the group ID of the cluster that the operator has selected, or null for none
   */
  public BackupCatalog(
      List<CatalogEntry> entries,
      List<Unknown> unknown,
      long nextSequence,
      String problem,
      @Nullable String selected) {
    this.backups =
        entries.stream().filter(CatalogEntry::describesBackup).sorted(BY_SEQUENCE).toList();
    this.unknown = List.copyOf(unknown);
    this.nextSequence = nextSequence;
    this.problem = problem;
    this.clusters =
        entries.stream().collect(groupingBy(CatalogEntry::groupId)).values().stream()
            .map(Cluster::of)
            .toList();
    this.active =
        clusters.stream()
            .filter(cluster -> clusters.stream().noneMatch(cluster::isReplacedBy))
            .toList();
    this.current = selected == null ? active : cluster(selected).stream().toList();
  }

  /** Returns all backups in the order in which they were written. */
  public List<CatalogEntry> backups() {
    return backups;
  }

  public List<Unknown> unknown() {
    return unknown;
  }

  public long nextSequence() {
    return nextSequence;
  }

  String problem() {
    return problem;
  }

  /**
   * Returns the clusters that have not been replaced by a cluster restored from a backup. If there
   * is exactly one, restores use its backups by default.
   */
  public List<Cluster> active() {
    return active;
  }

  /** Returns the selected cluster, even if it has been replaced, or else the active clusters. */
  public List<Cluster> current() {
    return current;
  }

  /** Returns whether a related cluster is active besides, or instead of, the selected one. */
  public boolean overridesDefault() {
    return active.stream()
        .filter(other -> !current.contains(other))
        .anyMatch(other -> current.stream().anyMatch(it -> it.root.equals(other.root)));
  }

  List<String> groupIds() {
    return clusters.stream().map(Cluster::groupId).sorted().toList();
  }

  /**
   * Returns the backups in a cluster's history, oldest first. If the cluster was restored from a
   * backup, this includes that backup and its predecessors.
   */
  public List<CatalogEntry> timeline(Cluster cluster) {
    return backups.stream().filter(cluster::contains).sorted(BY_INDEX).toList();
  }

  public Optional<Cluster> cluster(String groupId) {
    return clusters.stream().filter(cluster -> cluster.groupId().equals(groupId)).findAny();
  }

  /**
   * Returns whether a backup is not part of the history of any current cluster, for example because
   * an older backup was restored.
   */
  public boolean isAbandoned(CatalogEntry backup) {
    return current.stream().noneMatch(cluster -> cluster.contains(backup));
  }

  /**
   * Returns whether the given backup is the latest one for every active cluster that descends from
   * the same original cluster. Several clusters share an origin if backups were restored into new
   * clusters.
   */
  public boolean isOnlyLatest(CatalogEntry backup) {
    return backups.contains(backup)
        && active.stream()
            .filter(cluster -> cluster.root.equals(root(backup)))
            .allMatch(cluster -> last(timeline(cluster)).equals(Optional.of(backup)));
  }

  /**
   * Returns whether a cluster appears to have been replaced, but only by restored clusters that
   * have no backups of their own yet. Such clusters may be just test restores.
   */
  boolean isReplacedProvisionally(Cluster cluster) {
    return !active.contains(cluster)
        && clusters.stream().filter(cluster::isReplacedBy).noneMatch(Cluster::hasBackups);
  }

  /**
   * The result of applying the retention policy to the catalog.
   *
   * @param expired the backups to delete
   * @param successors the latest retained backups, which must be verified before anything is
   *     deleted
   * @param satisfied whether some timeline has at least as many restorable backups as the policy
   *     keeps
   */
  record Retention(Set<CatalogEntry> expired, Set<CatalogEntry> successors, boolean satisfied) {}

  /**
   * Determines which backups have expired. For each active cluster, keeps the last {@code keep}
   * backups in its history that match {@code counted}, and all newer backups. A backup whose writes
   * were discarded by a restore therefore expires only after {@code keep} newer backups exist,
   * which leaves time to undo a mistaken restore.
   *
   * @param counted selects the backups that count toward {@code keep}
   * @param deletable selects the backups that may expire
   */
  Retention retain(int keep, Predicate<CatalogEntry> counted, Predicate<CatalogEntry> deletable) {
    Set<CatalogEntry> expired = new HashSet<>(backups.stream().filter(deletable).toList());
    // Always keep the most recently written backup, because it defines the repository's current
    // encryption key.
    last(backups).ifPresent(expired::remove);
    List<CatalogEntry> latest = new ArrayList<>();
    boolean satisfied = false;
    for (Cluster cluster : active) {
      List<CatalogEntry> timeline = timeline(cluster);
      List<CatalogEntry> counting = timeline.stream().filter(counted).toList();
      Optional<CatalogEntry> oldestKept =
          counting.size() < keep
              ? Optional.empty()
              : Optional.of(counting.get(counting.size() - keep));
      satisfied |= oldestKept.isPresent();
      last(counting).ifPresent(latest::add);
      expired.removeIf(backup -> {
        boolean onTimeline = cluster.contains(backup);
        var order = onTimeline ? BY_INDEX : BY_SEQUENCE;
        return (onTimeline || isResponsibleFor(cluster, backup))
            && oldestKept.map(oldest -> order.compare(backup, oldest) >= 0).orElse(true);
      });
    }
    Set<String> affected = new HashSet<>(expired.stream().map(this::root).toList());
    latest.removeIf(backup -> !affected.contains(root(backup)));
    return new Retention(expired, Set.copyOf(latest), satisfied);
  }

  /**
   * Returns whether the backup belongs to this active cluster, or to a replaced cluster that
   * descends from the same original cluster.
   */
  private boolean isResponsibleFor(Cluster cluster, CatalogEntry backup) {
    Cluster owner = cluster(backup.groupId()).orElseThrow();
    return owner.equals(cluster) || (owner.root.equals(cluster.root) && !active.contains(owner));
  }

  private String root(CatalogEntry backup) {
    return cluster(backup.groupId()).orElseThrow().root;
  }

  public static Optional<CatalogEntry> last(List<CatalogEntry> entries) {
    return entries.reversed().stream().findFirst();
  }
}
