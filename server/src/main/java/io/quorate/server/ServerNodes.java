package io.quorate.server;

import io.quorate.server.config.NodeConfig;
import io.quorate.server.mirror.PromotableNode;
import io.quorate.server.node.DefaultDirectoryCheck;
import io.quorate.server.node.DevelopmentDirectoryCheck;
import io.quorate.server.node.Node;
import io.quorate.server.node.ServerNode;
import io.quorate.server.ratis.RatisVersion;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import java.io.IOException;

/** Creates the kind of node that a configuration describes. */
public final class ServerNodes {
  private ServerNodes() {}

  /**
   * Locks the data directory and creates a member or a mirror, without opening any port.
   *
   * @throws io.quorate.server.api.StartupException if the node cannot start with this
   *     configuration, data directory or version of Ratis
   */
  public static ServerNode create(NodeConfig config) throws IOException {
    RatisVersion.check();
    if (config.isDevelopment()) {
      DevelopmentDirectoryCheck.check(config.dataDir(), config.cluster());
    }
    DefaultDirectoryCheck.check(config);
    return config.isMirror() || MirrorPromotionFile.existsIn(config.dataDir())
        ? PromotableNode.create(config)
        : new Node(config);
  }
}
