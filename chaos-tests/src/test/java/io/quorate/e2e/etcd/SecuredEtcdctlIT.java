package io.quorate.e2e.etcd;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Auth;
import io.quorate.client.Grant;
import io.quorate.client.Op;
import io.quorate.client.Permission;
import io.quorate.client.Transaction;
import io.quorate.harness.local.CertificateDirectory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs etcdctl against a follower with TLS, as a user that may read and write {@code app/}, only
 * read {@code config/}, and only write {@code inbox/}.
 */
class SecuredEtcdctlIT extends EtcdctlCommands {
  private static final String SECRET = "classified";
  private static final String DENIED = "etcdserver: permission denied";
  private static final AtomicInteger USERS = new AtomicInteger();

  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(EtcdCluster.withStableLeader("secured-etcdctl").tls());

  private final Cluster cluster = CLUSTER.get();
  private final ClusterNode node = cluster.followers().getFirst();
  private final CertificateDirectory certificates = cluster.security().certificates();
  private final String name = "user" + USERS.incrementAndGet();
  private final String token = createUser();
  private final Etcdctl anonymous =
      Etcdctl.connect(cluster.directory(), "https://" + node.etcd())
          .with("CACERT", certificates.ca());
  private final Etcdctl user = anonymous.with("USER", name + ":" + token);
  private final Etcdctl admin = withCertificate(CertificateDirectory.ADMIN);

  private String createUser() {
    Auth auth = cluster.client().admin().auth();
    auth.createRole(
        name,
        List.of(
            Grant.keys(Permission.READ, "app/"),
            Grant.keys(Permission.WRITE, "app/"),
            Grant.keys(Permission.READ, "config/"),
            Grant.keys(Permission.WRITE, "inbox/")));
    auth.createUser(name, List.of(name));
    String secret = auth.createToken(name, "etcdctl").secret();
    cluster.awaitEqualDigests();
    return secret;
  }

  private Etcdctl withCertificate(String owner) {
    return anonymous
        .with("CERT", certificates.certificate(owner))
        .with("KEY", certificates.key(owner));
  }

  @Override
  Etcdctl etcdctl() {
    return user;
  }

  @Test
  void aUserNeedsItsOwnTokenOrCertificate() throws Exception {
    assertFails("etcdserver: user name is empty", anonymous.start("get app/a"));
    for (String wrong : List.of(name + ":wrong", "admin:" + token)) {
      assertFails(
          "etcdserver: authentication failed", anonymous.with("USER", wrong).start("get app/a"));
    }
    certificates.write(name, cluster.security().issueClient(name));
    assertEquals("OK", withCertificate(name).run("put app/a 1"));
    assertFails(DENIED, withCertificate(name).start("get other/a"));
  }

  @Test
  void aUserCanHaveTheCommonNameOfAKubernetesCertificate() throws Exception {
    String system = "system:etcd-client";
    Auth auth = cluster.client().admin().auth();
    auth.createUser(system, List.of(name));
    String password = auth.createToken(system, "etcdctl").secret();
    cluster.awaitEqualDigests();
    certificates.write("system", cluster.security().issueClient(system));
    for (Etcdctl client :
        List.of(
            withCertificate("system"), anonymous.with("USER", system).with("PASSWORD", password))) {
      assertEquals("OK", client.run("put app/a 1"));
      assertFails(DENIED, client.start("put other/a 1"));
    }
  }

  @Test
  void sizesAndDefragmentationNeedPermissionsOnTheCluster() throws Exception {
    assertFails(DENIED, user.start("defrag"));
    admin.run("put other/flushed 1");
    assertTrue(admin.run("defrag").startsWith("Finished defragmenting"));
    // The compaction starts with a flush, which creates files.
    await().until(() -> admin.json("endpoint status").findPath("dbSize").asLong() > 1);
    assertEquals(1, user.json("endpoint status").findPath("dbSize").asLong());
    await()
        .until(
            () -> Files.readString(node.data().resolve("audit.log")),
            log -> log.contains("\"admin\",\"action\":\"etcdserverpb.Maintenance/Defragment\""));
  }

  @Test
  void aRangeMustBeEntirelyReadable() throws Exception {
    long revision = admin.revision("put app0 " + SECRET);
    assertFalse(user.run("get app/ app0").contains(SECRET));
    assertFails(DENIED, user.start("get app/ --from-key"));
    for (String range : List.of("app/ app00", "app --prefix", "app/ config0")) {
      assertFails(DENIED, user.start("get " + range));
      assertFails(DENIED, user.start("watch " + range + " --rev=" + revision));
      assertFails(DENIED, user.start("del --prev-kv " + range));
    }
    assertEquals("app0\n" + SECRET, admin.run("get app0"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"other/key", "inbox/key"})
  void noCommandRevealsAnUnreadableKey(String key) throws Exception {
    long past = admin.revision("put " + key + " " + SECRET);
    long last = admin.revision("put " + key + " " + SECRET);
    for (String command :
        List.of(
            "get KEY",
            "get KEY --consistency=s",
            "get KEY --prefix --keys-only",
            "get KEY --prefix --count-only --write-out=fields",
            "get KEY --rev=" + past,
            "watch KEY --prev-kv --rev=" + past,
            "put KEY new --prev-kv",
            "put KEY --ignore-value",
            "del KEY --prev-kv",
            "del KEY --prefix --prev-kv",
            "lock KEY",
            "elect KEY candidate")) {
      assertFails(DENIED, user.start(command.replace("KEY", key)));
    }
    assertFails(DENIED, user.txn("value(\"" + key + "\") > \"a\"", "", ""));
    assertFails(DENIED, user.txn("mod(\"" + key + "\") > \"0\"", "put app/partial 1", ""));
    assertFails(DENIED, user.txn("", "get " + key + " --rev=" + past, ""));
    assertFails(DENIED, user.txn("", "put app/partial 1\nput " + key + " new --prev-kv", ""));
    assertFails(DENIED, user.txn("", "put app/partial 1", "get " + key));
    assertEquals("", admin.run("get app/partial"));
    assertEquals(last, admin.json("get " + key).requiredAt("/kvs/0/mod_revision").asLong());
  }

  @Test
  void readingAndWritingAreSeparatePermissions() throws Exception {
    admin.run("put inbox/a " + SECRET);
    assertEquals("OK", user.run("put inbox/a 1"));
    assertEquals("1", user.run("del inbox/a"));
    assertEquals("OK", user.run("put inbox/old/a 1"));
    assertEquals("1", user.run("del inbox/old/ --prefix"));
    long revision = admin.revision("put config/a 1");
    for (String command : List.of("put config/a 2", "del config/a", "compaction " + revision)) {
      assertFails(DENIED, user.start(command));
    }
    assertEquals("config/a\n1", user.run("get config/a"));
  }

  @Test
  void aLargeDeleteNeedsOnlyThePermissionForItsRange() throws Exception {
    for (int first = 0; first < 20_000; first += 2_000) {
      var puts = IntStream.range(first, first + 2_000).mapToObj(i -> Op.put("app/many/" + i, "v"));
      cluster.client().kv().transaction(Transaction.when().then(puts.toArray(Op[]::new)));
    }

    assertFails(DENIED, user.start("del app/many/ config0"));
    assertEquals("20000", user.run("del app/many/ --prefix"));
  }

  @Test
  void aLeaseListsOnlyReadableKeys() throws Exception {
    String own = user.grantLease();
    user.run("put app/leased 1 --lease=" + own);

    String listed = user.run("lease timetolive --keys " + own);
    assertTrue(listed.endsWith("attached keys([app/leased])"), listed);
    user.run("put inbox/leased 1 --lease=" + own);
    assertFails(DENIED, user.start("lease timetolive --keys " + own));

    String foreign = admin.grantLease();
    admin.run("put other/" + SECRET + " 1 --lease=" + foreign);
    for (String command : List.of("lease timetolive --keys ", "lease revoke ")) {
      Program attempt = user.start(command + foreign);
      attempt.awaitExit();
      assertFalse(attempt.output().contains(SECRET), attempt::output);
    }
    assertFalse(user.run("lease list").contains(foreign));
    assertTrue(admin.run("lease timetolive --keys " + foreign).contains(SECRET));
  }

  /** Uses the gateway, because etcdctl cannot nest transactions or compare a range. */
  @Test
  void everyNestedBranchAndComparisonIsChecked() throws Exception {
    try (HttpClient http = cluster.security().newHttpClient()) {
      for (String inner :
          List.of(
              "'success':[{'request_range':{'key':'KEY'}}]",
              "'failure':[{'request_range':{'key':'START','range_end':'KEY'}}]",
              "'success':[{'request_put':{'key':'KEY','prev_kv':true}}]",
              "'success':[{'request_delete_range':{'key':'KEY','prev_kv':true}}]",
              "'compare':[{'key':'KEY','target':'VALUE','value':''}]",
              "'compare':[{'key':'START','range_end':'KEY','version':'0'}]")) {
        for (String branch : List.of("success", "failure")) {
          for (String key : List.of("app/nested/b", "inbox/nested", "other/nested")) {
            String body =
                "{'%s':[{'request_txn':{%s}}]}"
                    .formatted(branch, inner)
                    .replace('\'', '"')
                    .replace("START", base64("app/nested/a"))
                    .replace("KEY", base64(key));
            // The token takes precedence over the client's certificate.
            var response =
                http.send(
                    HttpRequest.newBuilder(URI.create("https://" + node.etcd() + "/v3/kv/txn"))
                        .header("Authorization", token)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertEquals(
                key.startsWith("app/") ? 200 : 403,
                response.statusCode(),
                body + ": " + response.body());
          }
        }
      }
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static void assertFails(String error, Program command) throws InterruptedException {
    assertNotEquals(0, command.awaitExit(), command::output);
    assertTrue(command.output().contains(error), command::output);
    assertFalse(command.output().contains(SECRET), command::output);
  }
}
