package io.quorate.server.backup;

import static java.util.stream.Collectors.joining;

import io.quorate.engine.StateView;
import io.quorate.server.backup.repository.FileRepository;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.RepositoryFormat;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides whether the nodes of a cluster may write to {@code backup.repository}. Otherwise, a
 * cluster that was reinstalled without its data would report healthy backups of nothing.
 *
 * <p>A repository belongs to the clusters that have scheduled backups or an archive in it or, if
 * there are none, to those that have manual backups. The successors of those clusters inherit it.
 *
 * <p>A cluster claims an empty repository before its first write. Repositories have no conditional
 * writes, so it stores a marker and then lists the markers. Of two competing clusters, at least one
 * sees the other's marker and is refused. A marker is never withdrawn, because another node of its
 * cluster may already be writing. Markers have no effect once the repository has data.
 */
public final class RepositoryOwnership {
  private static final String CLAIMS = "claims/";

  private RepositoryOwnership() {}

  /**
   * Checks that a cluster may write to the repository, and claims the repository if it is empty.
   *
   * @return why the cluster must not write, or empty if it may
   */
  public static Optional<String> claim(
      NodeConfig config, BackupStore store, BackupCatalog catalog, String groupId, LocalState state)
      throws IOException {
    Optional<String> refusal = refusal(config, store, catalog, groupId, state);
    if (refusal.isPresent()
        || config.get(BackupSettings.SHARED_REPOSITORY)
        || !catalog.backups().isEmpty()
        || !store.archive().groups().isEmpty()) {
      return refusal;
    }
    Repository repository = store.repository().withoutKey();
    if (!repository.contains(CLAIMS + groupId)) {
      RepositoryFormat.mark(repository);
      repository.write(CLAIMS + groupId, groupId.getBytes(StandardCharsets.UTF_8));
    }
    return refusal(config, store, catalog, groupId, state);
  }

  /** Returns why a cluster must not write to the repository, or empty if it may. Writes nothing. */
  static Optional<String> refusal(
      NodeConfig config, BackupStore store, BackupCatalog catalog, String groupId, LocalState state)
      throws IOException {
    Set<String> known = new TreeSet<>();
    Set<String> owners = new TreeSet<>();
    for (CatalogEntry backup : catalog.backups()) {
      known.add(backup.groupId());
      if (backup.kind() == CatalogEntry.Kind.SCHEDULED) {
        owners.add(backup.groupId());
      }
    }
    if (config.get(BackupSettings.SHARED_REPOSITORY)
        || owners.contains(groupId)
        || known.equals(Set.of(groupId))) {
      return Optional.empty();
    }
    owners.addAll(store.archive().groups());
    known.addAll(owners);
    if (owners.isEmpty()) {
      owners = known;
    }
    if (owners.isEmpty()) {
      return competingClaim(config, store, groupId, state);
    }
    if (owners.contains(groupId) || !Collections.disjoint(known, predecessors(state))) {
      return Optional.empty();
    }
    return Optional.of(
        "backup repository %s belongs to another cluster (ID %s), so this cluster is neither backed up nor archived. If this cluster should have that cluster's data, restore it into empty data directories; otherwise, change backup.repository, or set backup.shared_repository to true"
            .formatted(
                config.get(BackupSettings.REPOSITORY),
                owners.stream().map(BackupStore::shortId).collect(joining(", "))));
  }

  private static Optional<String> competingClaim(
      NodeConfig config, BackupStore store, String groupId, LocalState state) throws IOException {
    return store.repository().withoutKey().list(CLAIMS).keySet().stream()
        .filter(name -> !name.endsWith(FileRepository.PARTIAL))
        .map(name -> name.substring(CLAIMS.length()))
        .filter(other -> !other.equals(groupId) && !predecessors(state).contains(other))
        .findFirst()
        .map(other ->
            "backup repository %s belongs to another cluster (ID %s), which has claimed it but stored nothing yet, so this cluster is neither backed up nor archived. If that cluster no longer uses the repository, delete %s from it; otherwise, change backup.repository, or set backup.shared_repository to true"
                .formatted(
                    config.get(BackupSettings.REPOSITORY),
                    BackupStore.shortId(other),
                    CLAIMS + other));
  }

  private static List<String> predecessors(LocalState state) {
    try (StateView view = state.view()) {
      return ClusterOrigin.parse(view.origin()).predecessors();
    }
  }
}
