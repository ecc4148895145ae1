package io.quorate.e2e.security;

import static io.quorate.e2e.security.TestClient.audit;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.grpc.MethodDescriptor;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.e2e.security.AccessCases.Case;
import io.quorate.e2e.security.AccessCases.Need;
import io.quorate.e2e.security.TestClient.Result;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.tls.BearerToken;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests what credentials can do on a node that may have missed their revocation. */
@Timeout(120)
class RevocationIT {
  private static final String WHO_AM_I = "GET /v1/auth/whoami";
  private static final String PUT = "PUT /v1/keys/k {'value':'v'}";
  private static final String RECOVER = "POST /v1/cluster/recover {'accept_loss':true}";
  private static final String FORCE = "POST /v1/replication/promote {'accept_loss':true}";

  /**
   * The administrative requests of {@link AccessCases} that need no confirmed policy, as patterns.
   * A new method or route must either be refused, or be added here with a reason.
   */
  private static final List<String> UNRESTRICTED =
      List.of(
          // Reads and writes of data, which a primary serves in async mode.
          "quorate.v1.(Kv|Watch)/.*|(GET|PUT) /v1/collections/.*",
          // Status.
          "quorate.v1.(Auth/GetPolicy|Cluster/ListRollbacks|Cluster/GetResync) ",
          // This only replaces a node's data with the leader's.
          "quorate.v1.Cluster/StartResync ",
          "GET /v1/(auth|nodes/_local/resync|nodes/(_local|n1)/rollbacks)",
          // Dry runs.
          ".*(dry_run|'plan').*",
          // These need the random ID of a snapshot that the caller has opened.
          "quorate.v1.Snapshots/(Read|Close) .*",
          // This can only advance a file-based replica to newer data and a newer policy.
          "POST /reload",
          // A primary refuses this for every caller.
          "quorate.v1.Cluster/IsolateLeader .*|POST /v1/cluster/isolate-leader .*",
          // Invalid forms. The valid ones are tested separately.
          "quorate.v1.Cluster/DrainNode node: 'n9'|.*'mode':''.*|.*'?role'?: ?'none'.*",
          ".*/n9/(drain|resync|staged-backup).*|POST /v1/cluster/restore .*|PATCH /v1/auth .*");

  @RegisterExtension final Clusters clusters = new Clusters();

  @SuppressWarnings("NullAway.Init") // Each test starts its own.
  private Cluster cluster;

  @Test
  void aDeletedAdministratorCannotRecoverANodeThatMissedTheDeletion() throws Exception {
    cluster =
        clusters.start(
            secured().nodes(2).beforeStart(it -> it.addNode("n3", "node.role=witness").start()));
    ClusterNode stale = cluster.node("n2");
    ClusterNode witness = cluster.node("n3");
    BearerToken token = createAdministrator(stale);
    cluster.stop("n2");
    TestClient viaWitness = admin(witness);
    await().until(() -> viaWitness.request("DELETE /v1/auth/users/former").code().equals("OK"));
    expect("UNAUTHENTICATED", viaWitness.with(token), WHO_AM_I);
    expect("OK", viaWitness, "GET /v1/debug/config");
    cluster.stop("n3", "n1");
    start(stale);

    TestClient former = TestClient.connect(cluster, stale, null).with(token);
    TestClient otherNode = TestClient.connectAs(cluster, stale, "n1");
    List<Callable<Result>> attempts =
        List.of(
            () -> former.request(RECOVER),
            () -> former.request("POST /v1/cluster/recover {}"),
            () -> former.request("GET /v1/debug/config"),
            () -> former.call(ClusterGrpc.getPromoteReplicaMethod(), "accept_loss: true"),
            () -> former.call(SnapshotsGrpc.getOpenMethod(), "reader_id: 'a'"),
            () -> otherNode.request(RECOVER),
            () -> former.request("PUT /v1/replication/auto-failover {'enabled':false}"),
            () -> former.request("PUT /v1/replication/mode {'mode':'async'}"));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = threads.invokeAll(attempts);
      for (var result : results) {
        assertRefused(result.get(), stale, "");
      }
      assertRefused(results.getFirst().get(), stale, "recover quorum --accept-loss");
      assertRefused(results.getLast().get(), stale, "replication mode async");
    }
    for (String allowed :
        List.of("GET /v1/cluster", "GET /metrics", "POST /v1/cluster/recover {'dry_run':true}")) {
      expect("OK", former, allowed);
    }

    expect("OK", own(stale), RECOVER);
    await().until(() -> former.request("GET /v1/debug/config").code().equals("OK"));
    assertTrue(audit(stale).toString().contains("\"user\":\"node:n2\""));
  }

  /** Such a primary serves linearizable reads, but its replica may have been promoted. */
  @Test
  void anAsyncPrimaryWithoutAMajorityRefusesEverythingThatIsNotListed() throws Exception {
    cluster = clusters.start(secured().nodes(2).primary("async"));
    ClusterNode primary = cluster.node("n1");
    BearerToken token = createAdministrator(cluster.node("n2"));
    cluster.stop("n2");
    TestClient client = TestClient.connect(cluster, primary, null).with(token);

    Set<String> accepted = new TreeSet<>();
    for (Case test : new AccessCases().all) {
      if (test.needs().contains(Need.ADMIN_CLUSTER)
          && UNRESTRICTED.stream().noneMatch(test.toString()::matches)) {
        String request = test.request().replaceAll("\\$[A-Z]+", "x");
        MethodDescriptor<?, ?> method = test.method();
        Result result = method == null ? client.request(request) : client.call(method, request);
        if (!result.text().contains("--tls-cert")) {
          accepted.add(test + ": " + result.code());
        }
      }
    }
    assertEquals(Set.of(), accepted);

    String backup = "{'repository':'r','backup':'b','term':1,'index':1}";
    Map<String, String> commands =
        Map.of(
            "POST /replication/promote {'node':'n1','accept_loss':true}",
            "failover --to n1 --accept-loss",
            "PUT /v1/replication/mode {'mode':'sync','sync_quorum':2,'accept_loss':true}",
            "replication mode sync --sync-quorum 2 --accept-loss",
            "POST /replication/mode {'mode':'async','accept_loss':true}",
            "replication mode async --accept-loss",
            "POST /v1/cluster/restore {'term':1,'index':1,'accept_loss':true}",
            "backup restore REPOSITORY --in-place --index 1 --accept-loss",
            "PUT /v1/nodes/n1/staged-backup " + backup,
            "backup restore r --in-place --index 1 --accept-loss",
            "DELETE /v1/nodes/n2?force=true",
            "node remove n2 --force",
            "POST /v1/nodes {'address':'127.0.0.1:1'}",
            "",
            "POST /v1/backups {}",
            "backup create REPOSITORY --from n1",
            "GET /v1/debug/threads",
            "debug bundle");
    for (var entry : commands.entrySet()) {
      assertRefused(client.request(entry.getKey()), primary, entry.getValue());
    }
    assertRefused(
        client.call(ClusterGrpc.getRestoreClusterMethod(), "term: 1 accept_loss: true"),
        primary,
        "backup restore REPOSITORY --in-place --index 0 --accept-loss");
    expect("OK", client, PUT);

    // A revocation that only the primary has is not acknowledged, and a failover can undo it.
    expect("CONCERN_NOT_MET|TIMEOUT", own(primary), revoke(token) + "?timeout_ms=500");
    expect("UNAUTHENTICATED", client, WHO_AM_I);
    cluster.stop("n1");
    start(cluster.node("n2"));
    expect("OK", own(cluster.node("n2")), FORCE);
    start(primary);
    TestClient rejoined = TestClient.connect(cluster, primary, null).with(token);
    await()
        .until(() -> rejoined.request("GET /v1/nodes/n2/rollbacks/x").code().equals("NOT_FOUND"));
  }

  @Test
  void aLosslessPromotionNeedsNoNodeCertificate() throws Exception {
    cluster = clusters.start(secured().nodes(2).primary("semi-sync"));
    ClusterNode replica = cluster.node("n2");
    TestClient client =
        TestClient.connect(cluster, replica, null).with(createAdministrator(replica));
    await().until(() -> replica.server().status().getReplication().getMembers() == 2);
    expect("OK", admin(cluster.node("n1")), PUT);
    cluster.stop("n1");

    expect("OK", client, "POST /v1/replication/promote {}");
    expect("OK", client, PUT);
    expect("OK", own(replica), "DELETE /v1/nodes/n1?force=true");
    expect("OK", client, "GET /v1/debug/config");
  }

  @Test
  void aTokenCanBeRevokedWhileTheDisksAreFull() throws Exception {
    cluster = clusters.start(secured().nodes(1));
    ClusterNode full = cluster.node("n1");
    BearerToken token = createAdministrator(full);
    cluster.stop("n1");
    start(full, "disk.min_free_bytes=1000000GiB");
    TestClient client = admin(full);
    await().until(() -> client.request(PUT).code().equals("DISK_FULL"));

    expect("OK", client, revoke(token));
    expect("UNAUTHENTICATED", client.with(token), WHO_AM_I);
    cluster.stop("n1");
    start(full);
    expect("UNAUTHENTICATED", admin(full).with(token), WHO_AM_I);
  }

  private static ClusterBuilder secured() {
    return Cluster.named("revocation").inProcess().tls();
  }

  private static void start(ClusterNode node, String... overrides) {
    node.start(overrides);
    node.awaitStarted();
  }

  /** Creates the user "former" through a member, which has applied the changes on return. */
  private BearerToken createAdministrator(ClusterNode member) throws Exception {
    TestClient client = admin(member);
    BearerToken token = BearerToken.generate();
    for (String change :
        List.of(
            "create_user { name: 'former' roles: 'admin' }",
            "create_token { id: '%s' user: 'former' hash: '%s' }"
                .formatted(token.id(), TextFormat.escapeBytes(token.hash())))) {
      await()
          .until(
              () -> client.call(AuthGrpc.getChangePolicyMethod(), "change { " + change + " }"),
              result -> result.code().matches("OK|ALREADY_EXISTS"));
    }
    await().until(() -> client.with(token).request(WHO_AM_I).code().equals("OK"));
    return token;
  }

  private static String revoke(BearerToken token) {
    return "DELETE /v1/auth/tokens/" + token.id();
  }

  private TestClient admin(ClusterNode member) throws Exception {
    return TestClient.connectAs(cluster, member, "admin");
  }

  private TestClient own(ClusterNode member) throws Exception {
    return TestClient.connectAs(cluster, member, member.name());
  }

  private static void expect(String code, TestClient client, String request) throws Exception {
    Result result = client.request(request);
    assertTrue(result.code().matches(code), () -> request + ": " + result.text());
  }

  private void assertRefused(Result result, ClusterNode member, String command) {
    assertEquals("PERMISSION_DENIED", result.code(), result.text());
    var files = cluster.security().certificates();
    String expected =
        "%s --endpoints %s --cacert %s --tls-cert %s --tls-key %s`"
            .formatted(
                command,
                member.address(),
                files.ca(),
                files.certificate(member.name()),
                files.key(member.name()));
    assertTrue(result.text().contains(expected), result.text());
  }
}
