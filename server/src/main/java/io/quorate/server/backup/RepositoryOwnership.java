package io.quorate.server.backup;

import static java.util.stream.Collectors.joining;

import io.quorate.engine.StateView;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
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
 */
public final class RepositoryOwnership {
  private RepositoryOwnership() {}

  /** Returns why a cluster must not write to the repository, or empty if it may. */
  public static Optional<String> refusal(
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
    if (owners.isEmpty()
        || owners.contains(groupId)
        || !Collections.disjoint(known, predecessors(state))) {
      return Optional.empty();
    }
    return Optional.of(
        "backup repository %s belongs to another cluster (ID %s), so this cluster is neither backed up nor archived. If this cluster should have that cluster's data, restore it into empty data directories; otherwise, change backup.repository, or set backup.shared_repository to true"
            .formatted(
                config.get(BackupSettings.REPOSITORY),
                owners.stream().map(BackupStore::shortId).collect(joining(", "))));
  }

  private static List<String> predecessors(LocalState state) {
    try (StateView view = state.view()) {
      return ClusterOrigin.parse(view.origin()).predecessors();
    }
  }
}
