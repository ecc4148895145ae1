package io.quorate.chaos;

import static io.quorate.chaos.UninterruptedLoad.USER;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.TlsOptions;
import io.quorate.client.UnauthenticatedException;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Takes a plaintext cluster to TLS and access control by rolling restarts, as the security guide
 * describes, while a client writes and reads.
 */
@Tag(Tier.CONSENSUS)
class TlsMigrationIT {
  @Test
  void noRequestFailsDuringTheMigration() throws Exception {
    Cluster.named("tls-migration").certificates().run(TlsMigrationIT::migrate);
  }

  private static void migrate(Cluster cluster) {
    var trust = TlsOptions.trusting(cluster.security().certificates().ca());
    var plaintext = new UninterruptedLoad(cluster.clientBuilder());
    try (plaintext) {
      restartAll(cluster, "allow", plaintext);
      restartAll(cluster, "prefer", plaintext);
    }

    cluster.reconnect(true);
    UninterruptedLoad.createUser(cluster);
    var auth = cluster.client().admin().auth();
    var token = auth.createToken(USER, "load").secret();
    var secured = new UninterruptedLoad(cluster.clientBuilder().tls(trust).token(token));
    try (secured) {
      restartAll(cluster, "require", secured);
      auth.enable();
      secured.awaitProgress("enabled access control");
    }
    plaintext.verify(cluster);
    secured.verify(cluster);

    try (var anonymous = cluster.clientBuilder().tls(trust).build()) {
      assertThrows(UnauthenticatedException.class, () -> anonymous.kv().get("load/any"));
    }
    try (var client = QuorateClient.builder().endpoints(cluster.node(1).address()).build()) {
      var refused = assertThrows(QuorateException.class, () -> client.kv().get("load/any"));
      assertTrue(refused.toString().contains("requires TLS"), refused::toString);
    }
  }

  private static void restartAll(Cluster cluster, String mode, UninterruptedLoad load) {
    for (var node : cluster.nodes()) {
      node.terminate();
      node.start(settings(cluster, node, mode));
      cluster.awaitAllServing();
      load.awaitProgress("restarted " + node + " with tls.mode " + mode);
    }
  }

  private static String[] settings(Cluster cluster, ClusterNode node, String mode) {
    var settings = new ArrayList<String>();
    settings.add("tls.mode=" + mode);
    cluster
        .security()
        .certificates()
        .nodeSettings(node.name())
        .forEach((key, value) -> settings.add(key + "=" + value));
    return settings.toArray(String[]::new);
  }
}
