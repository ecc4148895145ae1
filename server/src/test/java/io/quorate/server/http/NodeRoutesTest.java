package io.quorate.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.testing.Schema;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeRoutesTest {
  @Test
  void rolledBackWritesAreListedAndIncludeTheirTimeToLive(@TempDir Path directory)
      throws Exception {
    Files.writeString(directory.resolve("r1.txt"), "name: 'r1' format: 1");
    try (var keys = Files.newOutputStream(directory.resolve("r1.keys"))) {
      TextFormat.parse("key: 'k' value: 'v' ttl_ms: 5000", RolledBackRecord.class)
          .writeDelimitedTo(keys);
    }
    var node =
        new FakeNode() {
          @Override
          public RollbackStore rollbacks() {
            return new RollbackStore(directory, "n1");
          }
        };
    try (var server = node.startServer(FakeNode.config(0, FakeNode.LOCAL_ACCESS))) {
      JsonNode list = call(server, "/v1/nodes/{node}/rollbacks");
      assertEquals("r1", list.at("/rollbacks/0/name").asText());
      String items = "[{'key':'k','deleted':false,'value':'v','ttl_ms':5000,'uncommitted':false}]";
      assertEquals(
          new ObjectMapper().readTree(items.replace('\'', '"')),
          call(server, "/v1/nodes/{node}/rollbacks/{name}").get("items"));
    }
  }

  /** Sends a GET request, and checks the response against the OpenAPI document. */
  private static JsonNode call(HttpServer server, String route) throws IOException {
    JsonNode document = get(server, "/openapi.json");
    JsonNode body = get(server, route.replace("{node}", "_local").replace("{name}", "r1"));
    String schema = "/get/responses/200/content/application~1json/schema";
    Schema.check(document, document.get("paths").get(route).at(schema), body, route);
    return body;
  }

  private static JsonNode get(HttpServer server, String path) throws IOException {
    try (var body = URI.create("http://127.0.0.1:" + server.port() + path).toURL().openStream()) {
      return new ObjectMapper().readTree(body);
    }
  }
}
