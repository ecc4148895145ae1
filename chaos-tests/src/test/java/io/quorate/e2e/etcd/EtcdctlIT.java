package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs etcdctl against a follower, without TLS. */
class EtcdctlIT extends EtcdctlCommands {
  @RegisterExtension
  static final SharedCluster CLUSTER = new SharedCluster(EtcdCluster.withStableLeader("etcdctl"));

  @Override
  Etcdctl etcdctl() {
    return Etcdctl.connect(CLUSTER.get().directory(), CLUSTER.get().followers().getFirst().etcd());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "member remove 1",
        "user add a:b",
        "role list",
        "auth enable",
        "snapshot save file",
        "defrag",
        "endpoint hashkv"
      })
  void anAdministrativeCommandNamesItsReplacement(String command) throws Exception {
    Program refused = etcdctl().start(command);
    assertNotEquals(0, refused.awaitExit(), refused::output);
    assertTrue(refused.output().contains("`quorate "), refused::output);
  }
}
