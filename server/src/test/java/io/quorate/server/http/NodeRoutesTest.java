package io.quorate.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.testing.Schema;
import java.io.IOException;
import java.net.URI;
import org.junit.jupiter.api.Test;

class NodeRoutesTest {
  @Test
  void rolledBackWritesAreListedAndIncludeTheirTimeToLive() throws Exception {
    try (var server =
        FakeNode.startServer(FakeNode.LOCAL_ACCESS, NodeStatus.getDefaultInstance())) {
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
