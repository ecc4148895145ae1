package io.quorate.server.node;

import io.quorate.server.api.StartupException;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.EpochLogMigration;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Checks that a development node is not about to start on the data of a configured node. The
 * cluster name is not enough, because other nodes may have joined the development node's cluster.
 */
public final class DevelopmentDirectoryCheck {
  private DevelopmentDirectoryCheck() {}

  /**
   * Throws {@link StartupException} if the directory lists more than one member, including
   * learners, or belongs to a cluster with another name. Does not modify the directory.
   */
  public static void check(Path directory, String cluster) throws IOException {
    GroupSpec entered = DataDirectory.readEnteredGroup(directory).orElse(null);
    if (entered != null) {
      Path log = DataDirectory.groupDirectory(directory, entered.groupId()).log();
      List<String> members =
          EpochLogMigration.withMembers(log, entered).peers().stream()
              .map(GroupSpec.Member::grpc)
              .toList();
      if (members.size() > 1) {
        throw rejection(
            directory,
            "a cluster of %d nodes (%s)".formatted(members.size(), String.join(", ", members)));
      }
    }
    String stored = DataDirectory.readClusterName(directory).orElse(cluster);
    if (!stored.equals(cluster)) {
      throw rejection(directory, "cluster \"" + stored + "\"");
    }
  }

  private static StartupException rejection(Path directory, String owner) {
    return StartupException.misconfigured(
        "data directory %s belongs to %s, but a server without settings runs as a single development node; start this node with its configuration, or run the development node in another working directory"
            .formatted(directory, owner));
  }
}
