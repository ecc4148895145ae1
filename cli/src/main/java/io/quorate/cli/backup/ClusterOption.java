package io.quorate.cli.backup;

import io.quorate.server.backup.BackupStore;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects one of the clusters in a backup repository. */
final class ClusterOption {
  @Option(
      names = "--cluster-id",
      paramLabel = "ID",
      description =
          "Uses the timeline of this cluster, if the repository has backups of several. `quorate"
              + " backup list` shows the IDs.")
  private @Nullable String id;

  BackupStore apply(BackupStore backups) throws IOException {
    return id == null ? backups : backups.ofCluster(id);
  }

  /** Returns whether the option is absent or names the given cluster. */
  boolean allows(String groupId) {
    return id == null || groupId.startsWith(id);
  }

  /** Returns the option with its value, or empty if it is absent. */
  Optional<String> argument() {
    return Optional.ofNullable(id).map(value -> "--cluster-id " + value);
  }
}
