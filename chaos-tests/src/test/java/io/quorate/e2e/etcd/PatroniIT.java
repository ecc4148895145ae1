package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.Await;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Auth;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs two PostgreSQL servers under an unmodified Patroni, which uses the JSON gateway. */
@Tag(Tier.ETCD)
class PatroniIT {
  private static final String LEADER_KEY = "/service/orders/leader";

  /** Patroni restarts a server to demote it. */
  private static final String START_TIME = "SELECT pg_postmaster_start_time()";

  private int rows;

  @Test
  void patroni3FailsOverOnlyWhenItsPrimaryDies() throws Exception {
    Cluster.named("patroni-3")
        .set("etcd.enabled", "true")
        .run(cluster -> run(cluster, "patroni", hosts(cluster)));
  }

  @Test
  void patroni4DoesSoWithTlsAndARestrictedUser() throws Exception {
    Cluster.named("patroni-4")
        .tls()
        .set("etcd.enabled", "true")
        .run(cluster -> {
          Auth auth = cluster.client().admin().auth();
          auth.createRole(
              "patroni",
              List.of(
                  Grant.keys(Permission.READ, "/service/orders/"),
                  Grant.keys(Permission.WRITE, "/service/orders/")));
          auth.createUser("patroni", List.of("patroni"));
          run(
              cluster,
              "patroni-4",
              "%s, protocol: https, cacert: '%s', username: patroni, password: '%s'"
                  .formatted(
                      hosts(cluster),
                      cluster.security().certificates().ca(),
                      auth.createToken("patroni", "test").secret()));
        });
  }

  private static String hosts(Cluster cluster) {
    return cluster.nodes().stream()
        .map(ClusterNode::etcd)
        .collect(Collectors.joining(",", "hosts: '", "'"));
  }

  private void run(Cluster cluster, String release, String etcd3) throws Exception {
    try (var primary = new Patroni(release, cluster.directory().resolve("pg1"), etcd3)) {
      primary.program().awaitOutput("the leader with the lock");
      primary.sql("CREATE TABLE orders (id integer)");
      try (var replica = new Patroni(release, cluster.directory().resolve("pg2"), etcd3)) {
        replica.program().awaitOutput("a secondary, and following a leader");
        keepsItsPrimary(cluster, primary, replica);

        primary.kill();
        replica.program().awaitOutput("promoted self to leader");
        replica.awaitResult("SELECT pg_is_in_recovery()", "f");
        insert(replica, replica);
        assertEquals("pg2", cluster.client().kv().get(LEADER_KEY).valueString().orElseThrow());
      }
    }
  }

  private void keepsItsPrimary(Cluster cluster, Patroni primary, Patroni replica) throws Exception {
    String started = primary.sql(START_TIME);
    long acquired = leaderKeyCreation(cluster);

    ClusterNode leader = electNodeOf(primary, cluster);
    leader.kill();
    awaitRenewal(primary);
    insert(primary, replica);
    cluster.start(leader.name());

    for (ClusterNode node : cluster.nodes()) {
      node.terminate();
      awaitRenewal(primary);
      insert(primary, replica);
      cluster.start(node.name());
    }

    // An isolated node still accepts connections, but Patroni must leave it before the TTL ends.
    Duration isolation = Patroni.TTL.plusSeconds(5);
    electNodeOf(primary, cluster);
    cluster.client().admin().isolateLeader(isolation);
    Await.during(
        "the leader key outlives its TTL",
        isolation,
        () -> leaderKeyCreation(cluster) == acquired,
        primary.program()::tail);
    insert(primary, replica);
    assertEquals(started, primary.sql(START_TIME), primary.program()::output);
    assertEquals("t", replica.sql("SELECT pg_is_in_recovery()"), replica.program()::output);
  }

  /** Transfers leadership to the node that Patroni uses, and returns that node. */
  private static ClusterNode electNodeOf(Patroni patroni, Cluster cluster) {
    String selection =
        patroni
            .program()
            .output()
            .lines()
            .filter(line -> line.contains("Selected new etcd server"))
            .toList()
            .getLast();
    ClusterNode used =
        cluster.nodes().stream()
            .filter(node -> selection.endsWith(node.etcd()))
            .findFirst()
            .orElseThrow();
    cluster.client().admin().transferLeadership(used.name(), Cluster.TIMEOUT);
    return used;
  }

  private static void awaitRenewal(Patroni primary) {
    long before = renewals(primary);
    Await.until(
        "Patroni renews its leader key",
        Patroni.TTL,
        () -> renewals(primary) > before,
        primary.program()::tail);
  }

  private static long renewals(Patroni primary) {
    return primary
        .program()
        .output()
        .lines()
        .filter(line -> line.endsWith("the leader with the lock"))
        .count();
  }

  private static long leaderKeyCreation(Cluster cluster) {
    return cluster.client().kv().get(LEADER_KEY).kv().orElseThrow().createRevision();
  }

  /** Inserts a row on one server, and waits until the other has all rows. */
  private void insert(Patroni writer, Patroni reader) throws Exception {
    rows++;
    writer.sql("INSERT INTO orders VALUES (" + rows + ")");
    reader.awaitResult("SELECT count(*) FROM orders", Integer.toString(rows));
  }
}
