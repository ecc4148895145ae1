package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Outcome;
import io.quorate.client.WrongClusterException;
import org.junit.jupiter.api.Test;

/**
 * Wipes a cluster and bootstraps a new one at the same addresses while a client of the old cluster
 * is still running.
 */
class RecreatedClusterIT {
  private static final int WRITES = 20;

  @Test
  void newClusterRejectsEveryCallFromAClientOfTheOldOne() throws Exception {
    Cluster.named("recreated")
        .inProcess()
        .nodes(1)
        .run(cluster -> {
          try (var oldClient = cluster.clientBuilder().build()) {
            var unused = oldClient.kv().put("k", "of the former cluster");
            cluster.node(1).kill();
            cluster.node(1).wipe();
            cluster.node(1).start();
            cluster.recreateClient().awaitAllServing();
            for (var i = 0; i < WRITES; i++) {
              unused = cluster.client().kv().put("k" + i, "of the new one");
            }
            for (var i = 0; i < WRITES; i++) {
              var failed =
                  assertThrows(
                      WrongClusterException.class, () -> oldClient.kv().put("mine", "written?"));
              assertEquals(Outcome.NOT_APPLIED, failed.outcome(), failed::getMessage);
            }
            assertThrows(WrongClusterException.class, () -> oldClient.kv().get("k1"));
            assertThrows(WrongClusterException.class, () -> oldClient.admin().status());
          }
          assertEquals(false, cluster.client().kv().get("mine").found());
        });
  }
}
