package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.util.List;
import org.junit.jupiter.api.Test;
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

  @Test
  void exportsTheMetricsOfEtcdsAlerts() throws Exception {
    ClusterNode node = CLUSTER.get().followers().getFirst();
    etcdctl().run("put metered 1");
    etcdctl().start("get metered --rev=1000000").awaitExit();
    String call = "grpc_method=\"%s\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
    String metrics = node.httpGet("/metrics");
    for (String series :
        List.of(
            "etcd_server_has_leader 1.0",
            "etcd_server_leader_changes_seen_total ",
            "etcd_mvcc_db_total_size_in_bytes ",
            "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"8.192\"} ",
            "grpc_server_handled_total{grpc_code=\"OK\"," + call.formatted("Put"),
            "grpc_server_handled_total{grpc_code=\"OutOfRange\"," + call.formatted("Range"),
            "grpc_server_handling_seconds_bucket{" + call.formatted("Put") + ",le=\"0.25\"} ")) {
      assertTrue(metrics.contains("\n" + series), series);
    }
    assertFalse(metrics.contains("etcd_disk_wal_fsync_duration_seconds_count 0\n"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "member remove 1",
        "user add a:b",
        "role list",
        "auth enable",
        "snapshot save file",
        "endpoint hashkv"
      })
  void anAdministrativeCommandNamesItsReplacement(String command) throws Exception {
    Program refused = etcdctl().start(command);
    assertNotEquals(0, refused.awaitExit(), refused::output);
    assertTrue(refused.output().contains("`quorate "), refused::output);
  }
}
