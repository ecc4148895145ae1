package io.quorate.e2e.http;

import static io.quorate.harness.local.CertificateDirectory.ADMIN;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Uses a cluster with TLS and access control through the shipped proxy configurations. */
@Timeout(120)
class ProxyIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("proxy")
              .inProcess()
              .tls()
              .set("listen.max_connections", "50")
              .set("watch.max_per_client", "60")
              // Use a long election timeout, so that a spurious election fails no request.
              .set("raft.election_timeout_min", "2s")
              .set("raft.election_timeout_max", "3s")
              .beforeStart(ProxyIT::issueCertificates));

  private final Cluster cluster = SHARED.get();
  private final String token = cluster.client().admin().auth().createToken(ADMIN, "proxy").secret();
  private final HttpClient http = cluster.security().newHttpClient();
  private final List<NginxProxy> proxies = new ArrayList<>();

  private static void issueCertificates(Cluster cluster) throws IOException {
    var files = cluster.security().certificates();
    var hosts = List.of("127.0.0.1", NginxProxy.HOST);
    var expires = Instant.now().plus(Duration.ofDays(365));
    for (String name : List.of("n1", "n2", "n3", "proxy")) {
      files.write(name, files.authority().issueNode(name, hosts, expires));
    }
  }

  @AfterEach
  void stop() {
    http.shutdownNow();
    proxies.forEach(NginxProxy::close);
  }

  @Test
  void servesKeysScansWatchesAndLocks() throws Exception {
    runPython(
        proxy(cluster.nodes()),
        """
        keys = ["a//b", "a/../b", "a/%2F ?#+", "é" * 2048]
        with client.watch(prefix="") as watch:
            for key in keys:
                client.put(key, key)
                assert client.get(key).value == key.encode()
                assert next(watch).kv.key == key

        for i in range(4):
            client.put(f"large/{i}", bytes([128 + i]) * 2**20)
        scan = client.scan("large/", snapshot=True)
        first = next(scan)
        client.delete("large/3")
        assert [kv.value[0] for kv in [first, *scan]] == [128, 129, 130, 131]

        try:
            client.put("large/4", "x" * 9 * 2**20)
            raise AssertionError("the proxy accepted 9 MiB")
        except quorate.TooLargeError as error:
            assert error.outcome is quorate.Outcome.NOT_APPLIED

        holder, waiter = client.lock("jobs"), client.lock("jobs")
        assert holder.acquire(0) and not waiter.acquire(0.1)
        threading.Timer(0.2, holder.release).start()
        assert waiter.acquire(30)
        waiter.release()
        """);
  }

  @Test
  void passesOnKeysInPathsAndAddsNoCredentials() throws Exception {
    var proxy = proxy(cluster.nodes());
    call(200, request(proxy, "PUT /v1/keys/path//a/../b {'value':'v'}"));
    assertTrue(cluster.client().kv().get("path//a/../b").valueString().isPresent());
    call(401, HttpRequest.newBuilder(URI.create(proxy.url() + "/v1/keys/path")).build());
  }

  @Test
  void thePythonClientKeepsNamesIntactIfTheProxyNormalizesPaths() throws Exception {
    var proxy =
        proxy(
            cluster.nodes(),
            config -> config.replaceFirst("https://quorate;", "https://quorate/;"));
    call(200, request(proxy, "PUT /v1/keys/merged//slashes {'value':'v'}"));
    assertTrue(cluster.client().kv().get("merged/slashes").valueString().isPresent());

    try (var _ = cluster.client().locks().acquire("crawl/https://example.com/a")) {
      runPython(
          proxy,
          """
          name = "https://example.com/a"
          assert not client.lock(f"crawl/{name}").acquire(0), "the lock has two holders"

          client.put(name, "v")
          assert [kv.key for kv in client.scan("https:")] == [name]

          client.create_collection("pages")
          client.replace("pages", quorate.Document(name, {}), if_revision=0)
          client.update_document("pages", name, set={"seen": True})
          assert client.get_documents("pages", [name])[0].metadata == {"seen": True}
          """);
    }
  }

  @Test
  void watchesDoNotBlockLocks() throws Exception {
    var proxy = proxy(Collections.nCopies(3, cluster.followers().getFirst()));
    for (int i = 0; i < 60; i++) {
      watch(proxy, "key=" + i);
    }
    call(429, request(proxy, "GET /v1/watch?key=rejected"));
    runPython(
        proxy,
        """
        holder, waiter = client.lock("free"), client.lock("free")
        assert holder.acquire(5)
        threading.Timer(0.2, holder.release).start()
        assert waiter.acquire(30) and waiter.held
        waiter.release()
        """);
  }

  @Test
  void aWriteWhoseNodeDiesBeforeItRespondsHasAnUnknownOutcome() throws Exception {
    ClusterNode leader = cluster.leader();
    ClusterNode victim = cluster.followers().getFirst();
    ClusterNode slow = cluster.followers().getLast();
    // A node in this JVM could still respond over HTTP while it is being killed.
    victim.terminate();
    victim.startAsProcess();
    victim.awaitReady();
    cluster.awaitAllServing();
    var proxy = proxy(List.of(victim, victim, leader));
    Iterator<String> watch = watch(proxy, "prefix=order/");
    String cursor = nextField(watch, "id");

    cluster.network().link(leader.name(), slow.name()).hold();
    String put = "PUT /v1/keys/order/1?concern=all&timeout_ms=60000 {'value':'v','if_absent':true}";
    var pending = http.sendAsync(request(proxy, put), BodyHandlers.ofString());
    while (!nextField(watch, "event").equals("put")) {
      cursor = nextField(watch, "id");
    }
    victim.kill();
    cluster.network().heal();
    assertEquals("UNKNOWN", json(504, pending.get()).path("outcome").asText());
    assertEquals(1, call(200, request(proxy, "GET /v1/keys/order/1")).path("version").asInt());

    // These proxies have not noticed the failure yet, and try the dead node first.
    var nodes = List.of(victim, slow, leader);
    call(200, request(proxy(nodes), "PUT /v1/keys/order/2 {'value':'v'}"));
    Iterator<String> resumed = watch(proxy(nodes), "prefix=order/&cursor=" + cursor);
    List<String> changed = new ArrayList<>();
    while (changed.size() < 2) {
      changed.addAll(
          new ObjectMapper().readTree(nextField(resumed, "data")).findValuesAsText("key"));
    }
    assertEquals(List.of("order/1", "order/2"), changed);
    victim.start();
    cluster.awaitAllServing();
  }

  @Test
  void theConsoleEditsAndWatchesKeysEvenIfTheProxyDropsThePort() throws Exception {
    Shell.run(
        "env",
        "QUORATE_TOKEN=" + token,
        "node",
        Path.of("src", "test", "console", "proxy.js").toString(),
        proxy(cluster.nodes()).url(),
        proxy(cluster.nodes(), config -> config.replace("$http_host", "$host")).url());
  }

  @Test
  void haProxyFollowsTheRolesAcrossAFailover() throws Exception {
    try (var proxy = new HaProxy(cluster)) {
      ClusterNode old = cluster.leader();
      var survivors = new ArrayList<>(cluster.followers());
      awaitRouting(proxy.leaderUrl(), List.of(old));
      awaitRouting(proxy.replicasUrl(), survivors);

      old.kill();
      cluster.awaitOtherLeader(old);
      ClusterNode elected = cluster.leader();
      survivors.remove(elected);
      awaitRouting(proxy.leaderUrl(), List.of(elected));
      awaitRouting(proxy.replicasUrl(), survivors);
      call(200, request(proxy.leaderUrl(), "PUT /v1/keys/routed {'value':'v'}"));
      call(200, request(proxy.replicasUrl(), "GET /v1/keys/routed"));

      old.start();
      cluster.awaitAllServing();
      awaitRouting(proxy.replicasUrl(), List.of(old, survivors.getFirst()));
    }
  }

  @Test
  void haProxySendsReadsToAPrimaryThatHasLostItsReplicas() throws Exception {
    Cluster.named("proxy-primary")
        .inProcess()
        .tls()
        .primary("semi-sync")
        .beforeStart(ProxyIT::issueCertificates)
        .run(own -> {
          own.stop("n2", "n3");
          await().until(() -> own.node("n1").httpGet("/leader").startsWith("503"));
          try (var proxy = new HaProxy(own)) {
            // Every server counts as up until its first check.
            for (String backend : List.of("leader", "replicas")) {
              await().until(() -> proxy.log().contains(backend + "' has no server"));
            }
            await().until(() -> isRouted(own, proxy.replicasUrl()));
          }
          own.checkSafetyOnly();
        });
  }

  private static boolean isRouted(Cluster target, String url) throws InterruptedException {
    try (var client = target.security().newHttpClient()) {
      var probe = HttpRequest.newBuilder(URI.create(url + "/readyz")).build();
      return client.send(probe, BodyHandlers.discarding()).statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  /** Waits until three consecutive connections to a URL reach exactly the given nodes. */
  private void awaitRouting(String url, List<ClusterNode> nodes) {
    await()
        .atMost(Duration.ofSeconds(20))
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> {
          var reached = new TreeSet<String>();
          for (int i = 0; i < 3; i++) {
            try (var client = cluster.security().newHttpClient()) {
              var response = client.send(request(url, "GET /status"), BodyHandlers.ofString());
              reached.add(json(200, response).path("id").asText());
            }
          }
          assertEquals(
              nodes.stream().map(ClusterNode::name).sorted().toList(), List.copyOf(reached));
        });
  }

  private NginxProxy proxy(List<ClusterNode> upstreams) throws IOException {
    return proxy(upstreams, config -> config);
  }

  private NginxProxy proxy(List<ClusterNode> upstreams, UnaryOperator<String> edit)
      throws IOException {
    proxies.add(new NginxProxy(cluster, upstreams, edit));
    return proxies.getLast();
  }

  /** Runs a script in which {@code client} is a Python client of the proxy. */
  private void runPython(NginxProxy proxy, String script) throws IOException {
    Shell.run(
        "env",
        "PYTHONPATH=" + Path.of("..", "integrations", "python", "src"),
        "QUORATE_CACERT=" + cluster.security().certificates().ca(),
        "QUORATE_TOKEN_FILE=" + Files.writeString(cluster.directory().resolve("token"), token),
        Path.of("target", "python", "bin", "python").toString(),
        Files.writeString(
                cluster.directory().resolve("script.py"),
                "import quorate, sys, threading\n"
                    + "with quorate.Client(sys.argv[1], timeout=20) as client:\n"
                    + script.indent(4))
            .toString(),
        proxy.url());
  }

  /** Builds "METHOD PATH [BODY]". The body has single instead of double quotes. */
  private HttpRequest request(NginxProxy proxy, String text) {
    return request(proxy.url(), text);
  }

  private HttpRequest request(String url, String text) {
    String[] parts = text.split(" ", 3);
    return HttpRequest.newBuilder(URI.create(url + parts[1]))
        .header("Authorization", "Bearer " + token)
        .header("Content-Type", "application/json")
        .method(
            parts[0],
            parts.length == 3
                ? BodyPublishers.ofString(parts[2].replace('\'', '"'))
                : BodyPublishers.noBody())
        .build();
  }

  private JsonNode call(int status, HttpRequest request) throws IOException, InterruptedException {
    return json(status, http.send(request, BodyHandlers.ofString()));
  }

  private static JsonNode json(int status, HttpResponse<String> response) throws IOException {
    assertEquals(status, response.statusCode(), response.body());
    return new ObjectMapper().readTree(response.body());
  }

  /** Opens a watch until the end of the test, and returns its lines. */
  private Iterator<String> watch(NginxProxy proxy, String query)
      throws IOException, InterruptedException {
    var response = http.send(request(proxy, "GET /v1/watch?" + query), BodyHandlers.ofLines());
    assertEquals(200, response.statusCode(), () -> query + ": " + response.body().toList());
    return response.body().iterator();
  }

  private static String nextField(Iterator<String> lines, String name) {
    String line = lines.next();
    while (!line.startsWith(name + ": ")) {
      line = lines.next();
    }
    return line.substring(name.length() + 2);
  }
}
