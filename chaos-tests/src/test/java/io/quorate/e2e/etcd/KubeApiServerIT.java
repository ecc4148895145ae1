package io.quorate.e2e.etcd;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.Await;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs an unmodified kube-apiserver on Quorate, with TLS and a client certificate. */
@Tag(Tier.ETCD)
class KubeApiServerIT {
  /** The API server caches ConfigMaps. Each page and watch of Secrets reaches the store. */
  private static final List<String> RESOURCES =
      List.of("/api/v1/namespaces/default/configmaps", "/api/v1/namespaces/default/secrets");

  private static final int OBJECTS = 50;
  private static final String PAGE = "?limit=7";
  private static final ObjectMapper JSON = new ObjectMapper();

  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(Cluster.named("kube-apiserver").tls().set("etcd.enabled", "true"));

  private final Cluster cluster = CLUSTER.get();
  private final HttpClient http = cluster.security().newHttpClient();
  private final int port = PortAllocator.block();

  @Test
  @Timeout(600)
  void createsListsWatchesAndDeletesAcrossALeaderKill() throws Exception {
    try (http;
        Program server = startServer()) {
      for (String path : List.of("/readyz", "/api/v1/namespaces/default")) {
        Await.until(
            path + " responds",
            Program.TIMEOUT,
            () -> send("GET", path, "").statusCode() == 200,
            server::tail);
      }
      for (String resource : RESOURCES) {
        survivesALeaderKill(resource);
      }

      String largest = "x".repeat(1 << 20);
      write(
          "POST",
          RESOURCES.getFirst(),
          "{'metadata':{'name':'full'},'data':{'a':'" + largest + "'}}",
          409);
      assertEquals(largest, get(RESOURCES.getFirst() + "/full").at("/data/a").asText());
    }
  }

  private void survivesALeaderKill(String resource) throws Exception {
    String version = get(resource).requiredAt("/metadata/resourceVersion").asText();
    HttpRequest watch =
        request("GET", resource + "?watch=true&timeoutSeconds=120&resourceVersion=" + version, "");
    try (Stream<String> events = http.send(watch, HttpResponse.BodyHandlers.ofLines()).body()) {
      var expected = new ArrayList<String>();
      for (String name : names("a")) {
        create(resource, name);
        expected.add("ADDED " + name);
      }
      JsonNode firstPage = get(resource + PAGE);
      assertEquals(OBJECTS - 7, firstPage.at("/metadata/remainingItemCount").asInt());

      ClusterNode leader = cluster.leader();
      var kill = CompletableFuture.runAsync(leader::kill);
      for (String name : names("b")) {
        create(resource, name);
        expected.add("ADDED " + name);
      }
      kill.join();
      for (String name : names("a")) {
        write("DELETE", resource + "/" + name, "", 404);
        expected.add("DELETED " + name);
      }

      // The list that began before the kill still has the objects of that time.
      assertEquals(names("a"), list(resource, firstPage));
      assertEquals(names("b"), list(resource, get(resource + PAGE)));
      Iterator<String> lines = events.iterator();
      for (String change : expected) {
        assertTrue(lines.hasNext(), "the watch ended before " + change);
        JsonNode event = JSON.readTree(lines.next());
        assertEquals(
            change,
            event.path("type").asText() + " " + event.at("/object/metadata/name").asText(),
            event::toString);
      }
      cluster.start(leader.name());
    }
  }

  private Program startServer() throws IOException {
    CertificateDirectory certificates = cluster.security().certificates();
    Files.writeString(cluster.directory().resolve("tokens.csv"), "test,admin,admin,system:masters");
    return new Program(
        cluster.directory(),
        Map.of(),
        List.of(
            Program.installed("kubernetes/bin/kube-apiserver"),
            "--etcd-servers="
                + cluster.nodes().stream()
                    .map(node -> "https://" + node.etcd())
                    .collect(Collectors.joining(",")),
            "--etcd-cafile=" + certificates.ca(),
            "--etcd-certfile=" + certificates.certificate(CertificateDirectory.ADMIN),
            "--etcd-keyfile=" + certificates.key(CertificateDirectory.ADMIN),
            "--watch-cache-sizes=secrets#0",
            "--bind-address=127.0.0.1",
            "--advertise-address=192.0.2.1",
            "--secure-port=" + port,
            "--token-auth-file=tokens.csv",
            "--tls-cert-file=" + certificates.certificate("n1"),
            "--tls-private-key-file=" + certificates.key("n1"),
            "--service-account-key-file=" + certificates.certificate("n1"),
            "--service-account-signing-key-file=" + certificates.key("n1"),
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-cluster-ip-range=10.96.0.0/16"));
  }

  private static List<String> names(String prefix) {
    return IntStream.range(0, OBJECTS).mapToObj(i -> "%s%03d".formatted(prefix, i)).toList();
  }

  /** Returns the names on a page and on all pages after it. */
  private List<String> list(String resource, JsonNode page) throws Exception {
    var names = new ArrayList<>(page.findValuesAsText("name"));
    String next = page.at("/metadata/continue").asText();
    if (!next.isEmpty()) {
      names.addAll(list(resource, get(resource + PAGE + "&continue=" + next)));
    }
    return names;
  }

  private void create(String resource, String name) throws Exception {
    write("POST", resource, "{'metadata':{'name':'" + name + "'}}", 409);
  }

  /**
   * Repeats a write after server errors, whose outcome is unknown, as a controller does.
   *
   * @param alreadyApplied the status of a retry if an earlier attempt took effect
   */
  private void write(String method, String path, String body, int alreadyApplied) throws Exception {
    HttpResponse<String> response = send(method, path, body);
    if (response.statusCode() >= 500) {
      TestLog.line("retrying %s %s after %s", method, path, response.body());
      response = await().until(() -> send(method, path, body), retry -> retry.statusCode() < 500);
      if (response.statusCode() == alreadyApplied) return;
    }
    assertEquals(2, response.statusCode() / 100, response.body());
  }

  private JsonNode get(String path) throws Exception {
    HttpResponse<String> response = send("GET", path, "");
    assertEquals(200, response.statusCode(), response.body());
    return JSON.readTree(response.body());
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    return http.send(request(method, path, body), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest request(String method, String path, String body) {
    return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
        .header("Authorization", "Bearer test")
        .header("Content-Type", "application/json")
        .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
        .build();
  }
}
