package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Outcome;
import io.quorate.client.WrongClusterException;
import org.junit.jupiter.api.Test;

/** A cluster is wiped and made anew at the same addresses while a client of it lives on. */
class RecreatedClusterIT {
  private static final int WRITES = 20;

  @Test
  void aClientOfTheFormerClusterGetsNeitherItsDataNorItsResults() throws Exception {
    Cluster.named("made-anew")
        .nodes(1)
        .run(
            cluster -> {
              try (var former = cluster.clientBuilder().build()) {
                var unused = former.kv().put("k", "of the former cluster");
                cluster.node(1).kill();
                cluster.node(1).wipe();
                cluster.node(1).start();
                cluster.metAnew().awaitAllServing();
                for (var i = 0; i < WRITES; i++) {
                  unused = cluster.client().kv().put("k" + i, "of the new one");
                }
                for (var i = 0; i < WRITES; i++) {
                  var failed =
                      assertThrows(
                          WrongClusterException.class, () -> former.kv().put("mine", "written?"));
                  assertEquals(Outcome.NOT_APPLIED, failed.outcome(), failed::getMessage);
                }
                assertThrows(WrongClusterException.class, () -> former.kv().get("k1"));
                assertThrows(WrongClusterException.class, () -> former.admin().status());
              }
              assertEquals(false, cluster.client().kv().get("mine").found());
            });
  }
}
