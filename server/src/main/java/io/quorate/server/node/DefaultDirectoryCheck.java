package io.quorate.server.node;

import com.google.common.base.Joiner;
import com.google.common.collect.Sets;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.DefaultDataDirectory;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.DirectoryLock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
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
   * Throws {@link StartupException} if a member without data may be a stopped node whose default
   * directory is next to its own. Logs a warning if that is less likely, or if the operator has
   * chosen the directory. Writes nothing.
   */
  public static void check(NodeConfig config) throws IOException {
    Path own = config.dataDir();
    if (DataDirectory.hasClusterData(own)) {
      return;
    }
    boolean mayBootstrap =
        config.get(NodeSettings.ALLOW_BOOTSTRAP)
            && config.members().stream().anyMatch(it -> it.name().equals(config.nodeName()));
    Set<Path> running = new TreeSet<>();
    Set<Path> stopped = new TreeSet<>();
    // Testing a lock is unsafe in a process with other nodes, but those always set their directory.
    if (config.hasDefaultDataDir()) {
      for (Path other : DefaultDataDirectory.siblings(own)) {
        if (DataDirectory.hasClusterData(other)) {
          (DirectoryLock.holder(other).isPresent() ? running : stopped).add(other);
        }
      }
    }
    if (!stopped.isEmpty() && (mayBootstrap || (running.isEmpty() && !config.isMirror()))) {
      throw StartupException.misconfigured(
          "this node would %s in %s, next to the data of a stopped node. To keep using that data, %sset node.data_dir to %s. To start without it, use another working directory, or set node.data_dir to a new directory"
              .formatted(
                  mayBootstrap ? "bootstrap an empty cluster" : "start as a new member",
                  own,
                  config.isDevelopment() ? "restore that node's configuration and " : "",
                  Joiner.on(" or ").join(stopped)));
    }
    Set<Path> candidates =
        mayBootstrap
            ? Sets.union(running, new TreeSet<>(config.otherDataDirsOfThisAddress()))
            : stopped;
    if (!candidates.isEmpty()) {
      LOG.warn(
          "this node starts without data in {}, next to the data of another node. If you only meant"
              + " to change that node's configuration, stop this node and set node.data_dir to {}",
          own,
          Joiner.on(" or ").join(candidates));
    }
  }
}
