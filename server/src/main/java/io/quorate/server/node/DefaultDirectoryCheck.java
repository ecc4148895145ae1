package io.quorate.server.node;

import io.quorate.server.api.StartupException;
import io.quorate.server.config.DefaultDataDirectory;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.DirectoryLock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a node whose ports have changed does not overlook its data, which is in a {@link
 * DefaultDataDirectory} with another name. Such a node cannot be distinguished from a new one, so
 * the operator has to choose the directory.
 */
public final class DefaultDirectoryCheck {
  private static final Logger LOG = LoggerFactory.getLogger(DefaultDirectoryCheck.class);

  private DefaultDirectoryCheck() {}

  /**
   * Throws {@link StartupException} if the node could bootstrap an empty cluster next to the data
   * of a stopped node. Logs a warning if only one of these two conditions holds. Writes nothing,
   * and must not be called by a process that runs other nodes (see {@link DirectoryLock#holder}).
   */
  public static void check(NodeConfig config) throws IOException {
    Path own = config.dataDir();
    if (DataDirectory.hasClusterData(own)) {
      return;
    }
    boolean mayBootstrap =
        config.get(NodeSettings.ALLOW_BOOTSTRAP)
            && config.members().stream().anyMatch(it -> it.name().equals(config.nodeName()));
    List<String> running = new ArrayList<>();
    List<String> stopped = new ArrayList<>();
    for (Path other : DefaultDataDirectory.siblings(own)) {
      if (DataDirectory.hasClusterData(other)) {
        (DirectoryLock.holder(other).isPresent() ? running : stopped).add(other.toString());
      }
    }
    if (mayBootstrap && !stopped.isEmpty()) {
      throw StartupException.misconfigured(
          "this node would bootstrap an empty cluster in %s, next to the data of a stopped node. To keep using that data, %sset node.data_dir to %s. To start without it, use another working directory, or set node.data_dir to a new directory"
              .formatted(
                  own,
                  config.isDevelopment() ? "restore that node's configuration and " : "",
                  String.join(" or ", stopped)));
    }
    List<String> candidates = mayBootstrap ? running : stopped;
    if (!candidates.isEmpty()) {
      LOG.warn(
          "this node starts without data in {}, next to the data of another node. If you only"
              + " meant to change that node's ports, stop this node and set node.data_dir to {}",
          own,
          String.join(" or ", candidates));
    }
  }
}
