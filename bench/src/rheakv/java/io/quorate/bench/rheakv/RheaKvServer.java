package io.quorate.bench.rheakv;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.configured.PlacementDriverOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RheaKVStoreOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RocksDBOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.StoreEngineOptionsConfigured;
import com.alipay.sofa.jraft.rhea.storage.StorageType;
import com.alipay.sofa.jraft.util.Endpoint;
import java.util.concurrent.CountDownLatch;

/**
 * Runs one RheaKV node, configured as in RheaKV's examples: a single region in RocksDB and no
 * placement driver. The Raft log is fsynced by default, so RocksDB needs no write-ahead log.
 */
public final class RheaKvServer {
  static final String CLUSTER = "bench";

  /**
   * The listen address. The constant is duplicated here because Quorate's classes are not on the
   * class path of the RheaKV server process.
   */
  private static final String HOST = "127.0.0.1";

  private RheaKvServer() {}

  /** Starts the node. The arguments are {@code DIRECTORY PORT SERVERS}. */
  public static void main(String[] arguments) throws InterruptedException {
    var directory = arguments[0];
    var port = Integer.parseInt(arguments[1]);
    var engine =
        StoreEngineOptionsConfigured.newConfigured()
            .withStorageType(StorageType.RocksDB)
            .withRocksDBOptions(
                RocksDBOptionsConfigured.newConfigured().withDbPath(directory + "/db").config())
            .withRaftDataPath(directory + "/raft")
            .withServerAddress(new Endpoint(HOST, port))
            .config();
    var options =
        RheaKVStoreOptionsConfigured.newConfigured()
            .withClusterName(CLUSTER)
            .withInitialServerList(arguments[2])
            .withStoreEngineOptions(engine)
            .withPlacementDriverOptions(
                PlacementDriverOptionsConfigured.newConfigured().withFake(true).config())
            .config();
    // If startup fails, exit without a message, because RheaKV has already logged the reason.
    if (!new DefaultRheaKVStore().init(options)) System.exit(1);
    new CountDownLatch(1).await();
  }
}
