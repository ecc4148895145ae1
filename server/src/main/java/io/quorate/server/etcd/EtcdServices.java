package io.quorate.server.etcd;

import io.quorate.server.config.NodeConfig;

/** The services of etcd's API. */
final class EtcdServices {
  private EtcdServices() {}

  static void register(EtcdMethods methods, NodeConfig config) {
    EtcdKv.register(methods);
    EtcdLeases.register(methods);
    new EtcdLocks(config.lockWaitLimits()).register(methods);
  }
}
