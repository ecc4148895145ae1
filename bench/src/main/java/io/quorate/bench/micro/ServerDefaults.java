package io.quorate.bench.micro;

import io.quorate.server.config.NodeConfig;
import io.quorate.store.StoreOptions;
import java.util.Map;

/**
 * Provides the server's default settings to the microbenchmarks, so that they measure components as
 * configured in production.
 */
public final class ServerDefaults {
  static final NodeConfig CONFIG =
      NodeConfig.load(
          null, Map.of(), Map.of("node.name", "micro", "node.data_dir", "none", "members", ""));

  private ServerDefaults() {}

  /** Returns the store options that the server derives from its default configuration. */
  public static StoreOptions store() {
    var memtable = CONFIG.state().memtable();
    return new StoreOptions(
        memtable,
        memtable,
        CONFIG.state().blockCache(),
        CONFIG.state().recordCache(),
        StoreOptions.DEFAULT.maxOpenFiles(),
        StoreOptions.DEFAULT.backgroundJobs());
  }
}
