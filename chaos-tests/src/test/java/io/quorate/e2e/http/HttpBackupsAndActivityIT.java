package io.quorate.e2e.http;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the routes that the console needs, through the replica of a primary. */
@Timeout(60)
class HttpBackupsAndActivityIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private final HttpClient http = HttpClient.newHttpClient();
  private Cluster cluster;
  private Path repository;

  @BeforeEach
  void start(@TempDir Path directory) {
    repository = directory.resolve("backups");
    cluster =
        clusters.start(
            Cluster.named("http-backups")
                .inProcess()
                .nodes(2)
                .primary("async")
                .set("backup.repository", repository.toString()));
  }

  @AfterEach
  void closeHttpClient() {
    http.close();
  }

  /** Sends "METHOD PATH [BODY]" to a node. The body has single instead of double quotes. */
  private JsonNode call(String node, int status, String request)
      throws IOException, InterruptedException {
    String[] parts = request.split(" ", 3);
    var builder = HttpRequest.newBuilder(cluster.security().uri(cluster.node(node), parts[1]));
    if (parts.length == 3) {
      builder.header("Content-Type", "application/json");
      builder.method(parts[0], BodyPublishers.ofString(parts[2].replace('\'', '"')));
    }
    var response = http.send(builder.build(), BodyHandlers.ofString());
    assertEquals(status, response.statusCode(), request + ": " + response.body());
    return new ObjectMapper().readTree(response.body());
  }

  /** Creates a backup of n2, and returns the listing once the backup has ended. */
  private JsonNode backUp(String body) throws Exception {
    assertEquals("running", call("n2", 200, "POST /v1/backups " + body).get("state").asText());
    return await()
        .until(
            () -> call("n2", 200, "GET /v1/backups"),
            list -> !list.at("/current/state").asText().equals("running"));
  }

  @Test
  void onlyAConfirmedBackupInitializesTheRepository() throws Exception {
    JsonNode plan = call("n2", 200, "POST /v1/backups {'dry_run':true,'initialize':true}");
    assertEquals("planned", plan.get("state").asText());
    assertTrue(plan.get("initialize").asBoolean());
    assertTrue(call("n2", 409, "POST /v1/backups {}").get("error").asText().contains("mounted"));
    call("n2", 400, "POST /v1/backups {'repository':'elsewhere'}");
    assertTrue(call("n2", 200, "GET /v1/backups").get("backups").isEmpty());
    assertFalse(Files.exists(repository));

    JsonNode first = backUp("{'initialize':true}");
    assertEquals("done", first.at("/current/state").asText(), first.toString());
    String id = first.at("/current/id").asText();
    assertEquals(List.of(id), first.get("backups").findValuesAsText("id"));
    assertEquals("n2", first.at("/backups/0/node").asText());
    assertEquals(
        new BackupFinder(BackupStore.open(repository.toString(), null, ProgressListener.NONE))
            .newest()
            .groupId(),
        first.at("/backups/0/group_id").asText());
    await()
        .until(
            () -> call("n1", 200, "GET /v1/cluster").at("/backup/latest_id").asText(), id::equals);

    try (var file = FileChannel.open(repository.resolve("LOCK"), StandardOpenOption.WRITE);
        var _ = file.lock()) {
      assertEquals("failed", backUp("{}").at("/current/state").asText());
    }
    call("n1", 200, "PUT /v1/keys/k?concern=all:applied {'value':'v'}");
    JsonNode second = backUp("{}");
    assertEquals(
        List.of(second.at("/current/id").asText(), id),
        second.get("backups").findValuesAsText("id"));
  }

  @Test
  void aReplicaReportsOnThePrimaryAndStillRespondsWithoutIt() throws Exception {
    assertEquals("n1", call("n2", 200, "GET /v1/nodes/n1").get("id").asText());
    assertTrue(call("n2", 200, "GET /v1/nodes/n1/rollbacks").get("rollbacks").isEmpty());
    call("n2", 404, "GET /v1/nodes/n1/rollbacks/none");
    call("n2", 400, "GET /v1/cluster/activity?window_ms=900001");
    call("n1", 200, "PUT /v1/keys/k {'value':'v'}");
    JsonNode activity =
        await()
            .until(
                () -> call("n2", 200, "GET /v1/cluster/activity"),
                result -> !result.findValues("write_p99_ms").isEmpty());
    assertTrue(activity.get("missing").isEmpty());

    cluster.stop("n1");
    cluster.checkSafetyOnly();
    assertEquals("[\"n1\"]", call("n2", 200, "GET /v1/cluster/activity").get("missing").toString());
    assertFalse(call("n2", 200, "GET /v1/cluster").get("writable").asBoolean());
    assertEquals("n1", call("n2", 200, "GET /v1/cluster/top").at("/coverage/missing/0").asText());
    call("n2", 200, "GET /v1/cluster/elections");
    call("n2", 200, "GET /v1/auth/whoami");
    call("n2", 200, "GET /v1/backups");
    call("n2", 503, "GET /v1/nodes/n1/rollbacks");
  }
}
