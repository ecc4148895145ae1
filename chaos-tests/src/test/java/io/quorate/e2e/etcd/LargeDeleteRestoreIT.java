package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.ScanOptions;
import io.quorate.e2e.TestBackups;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Replays a large range delete from the archive. */
@Timeout(120)
class LargeDeleteRestoreIT {
  private static final int KEYS = 30_000;

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path repository;

  @Test
  void aRestoreHasAllOfTheKeysOrNone() {
    var cluster =
        clusters.start(
            TestBackups.archivingCluster("large-delete", repository).set("etcd.enabled", "true"));
    ClusterNode node = cluster.node(1);
    TestBackups.awaitBaseBackup(repository);
    var etcd = EtcdStubs.connect(cluster, node);
    etcd.fill("k/", KEYS, 16);
    long before = node.client().kv().put("mark", "1").write().token().index();
    assertEquals(KEYS, etcd.delete("k/").getDeleted());
    long after = node.client().kv().put("mark", "2").write().token().index();
    var withKeys = TestBackups.point(repository, TestBackups.awaitArchived(repository, before));
    var without = TestBackups.point(repository, TestBackups.awaitArchived(repository, after));

    node.client().admin().restore(without, _ -> {});
    assertEquals(0, node.newClient().kv().count(ScanOptions.prefix("k/")).count());
    node.client().admin().restore(withKeys, _ -> {});
    assertEquals(KEYS, node.newClient().kv().count(ScanOptions.prefix("k/")).count());
  }
}
