package io.quorate.server.http;

import static io.quorate.server.http.OpenApiClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.proto.v1.NodeStatus;
import java.net.http.HttpClient;
import org.junit.jupiter.api.Test;

class NodeRoutesTest {
  @Test
  void rolledBackWritesAreListedAndIncludeTheirTimeToLive() throws Exception {
    try (var server = FakeNode.startServer(FakeNode.LOCAL_ACCESS, NodeStatus.getDefaultInstance());
        var http = HttpClient.newHttpClient()) {
      var client = new OpenApiClient(http, "http://127.0.0.1:" + server.port());
      JsonNode list = client.call("listRollbacks", "{'node':'_local'}");
      assertEquals("r1", list.at("/rollbacks/0/name").asText());
      assertEquals(
          json("[{'key':'k','deleted':false,'value':'v','ttl_ms':5000,'uncommitted':false}]"),
          client.call("getRollback", "{'node':'_local','name':'r1'}").get("items"));
    }
  }
}
