package io.quorate.server.etcd;

import io.quorate.etcd.proto.WatchRequest;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.NodeConfig;
import java.time.Duration;

/** The services of etcd's API. */
final class EtcdServices {
  private EtcdServices() {}

  static void register(EtcdMethods methods, NodeConfig config) {
    EtcdKv.register(methods);
    Duration notifyInterval = config.get(EtcdSettings.PROGRESS_NOTIFY_INTERVAL);
    methods.stream(
        "Watch",
        WatchRequest.getDefaultInstance(),
        call -> new WatchMultiplexer(call, notifyInterval));
    EtcdLeases.register(methods);
    new EtcdLocks(config.lockWaitLimits()).register(methods);
  }
}
