package io.quorate.bench.micro;

import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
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
    var memtable = CONFIG.get(StorageSettings.MEMTABLE);
    return new StoreOptions(
        memtable,
        memtable,
        CONFIG.get(StorageSettings.BLOCK_CACHE),
        CONFIG.get(StorageSettings.RECORD_CACHE),
        CONFIG.get(StorageSettings.HEADER_TABLE),
        StoreOptions.DEFAULT.fileBytes(),
        StoreOptions.DEFAULT.maxOpenFiles(),
        StoreOptions.DEFAULT.backgroundJobs());
  }
}
