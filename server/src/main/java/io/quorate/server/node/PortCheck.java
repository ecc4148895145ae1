package io.quorate.server.node;

import io.quorate.server.api.StartupException;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.Setting;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * Checks at startup the ports that are bound later. If the Raft port is in use, Ratis exits the
 * process or hangs, and the etcd port is bound only once the member has caught up.
 */
public final class PortCheck {
  private PortCheck() {}

  /** Throws {@link StartupException} if a port cannot be opened. */
  public static void check(NodeConfig config) {
    check(config, "Raft", NetworkSettings.RAFT_PORT);
    if (config.get(EtcdSettings.ENABLED) && config.get(NodeSettings.ROLE) != IntendedRole.WITNESS) {
      check(config, "etcd's API", NetworkSettings.ETCD_PORT);
    }
  }

  private static void check(NodeConfig config, String protocol, Setting<Integer> setting) {
    String host = config.get(NetworkSettings.LISTEN_HOST);
    int port = config.get(setting);
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
    } catch (IOException e) {
      throw StartupException.port(protocol, host, port, setting.name(), e);
    }
  }
}
