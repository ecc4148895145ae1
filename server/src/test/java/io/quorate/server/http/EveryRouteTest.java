package io.quorate.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.proto.v1.NodeStatus;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks the rules that all routes share, on each route of the OpenAPI description. */
class EveryRouteTest {
  private static final String JSON = "application/json";

  private final HttpClient client = HttpClient.newHttpClient();
  private final HttpServer server =
      FakeNode.startServer(FakeNode.LOCAL_ACCESS, NodeStatus.newBuilder().setId("n1").build());
  private final List<Operation> operations = new ArrayList<>();
  private JsonNode api;

  private record Operation(String method, String path, JsonNode description) {
    JsonNode body() {
      return description.at("/requestBody/content/application~1json/schema");
    }
  }

  private record Response(int status, String body) {}

  /** An integer field, and the function that turns a value of it into a request body. */
  private record Field(String name, JsonNode schema, UnaryOperator<String> body) {}

  @BeforeEach
  void readDescription() throws Exception {
    api = new ObjectMapper().readTree(send("GET", "/openapi.json", BodyPublishers.noBody()).body);
    for (var path : api.get("paths").properties()) {
      for (var method : path.getValue().properties()) {
        operations.add(
            new Operation(
                method.getKey().toUpperCase(Locale.ROOT),
                path.getKey().replaceAll("\\{\\w+}", "n1"),
                method.getValue()));
      }
    }
  }

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  @Test
  void everyIntegerIsCheckedBeforeItIsConverted() throws Exception {
    int fields = 0;
    for (Operation operation : operations) {
      for (JsonNode parameter : operation.description.path("parameters")) {
        String name = parameter.get("name").asText();
        for (String value : extremes(parameter.get("schema"))) {
          String target = operation.path + "?" + name + "=" + value;
          assertOutOfRange(
              name, value, target, send(operation.method, target, BodyPublishers.noBody()));
        }
      }
      for (Field field : fields("", operation.body(), UnaryOperator.identity(), new HashSet<>())) {
        for (String value : extremes(field.schema)) {
          var body = BodyPublishers.ofString(field.body.apply(value));
          assertOutOfRange(
              field.name,
              value,
              operation.path,
              send(operation.method, operation.path, body, "Content-Type", JSON));
        }
        fields++;
      }
    }
    assertTrue(fields > 30, "only " + fields + " fields");
  }

  @Test
  void anEmptyBodyMeansAnEmptyObjectWhateverItsType() throws Exception {
    var chunked = BodyPublishers.ofInputStream(InputStream::nullInputStream);
    for (Operation operation : operations) {
      if (operation.body().isMissingNode()) {
        continue;
      }
      String method = operation.method;
      String path = operation.path;
      Response expected = send(method, path, BodyPublishers.ofString("{}"), "Content-Type", JSON);
      assertEquals(expected, send(method, path, chunked), path);
      for (String type : List.of(JSON, "application/x-www-form-urlencoded", "text/plain")) {
        for (BodyPublisher empty : List.of(BodyPublishers.noBody(), chunked)) {
          assertEquals(expected, send(method, path, empty, "Content-Type", type), path);
        }
      }
    }
  }

  @Test
  void aFormCannotSendABodyOrAnEmptyRequestFromAnotherSite() throws Exception {
    String path = "/replication/promote";
    var chunked = BodyPublishers.fromPublisher(BodyPublishers.ofString("{}"));
    assertEquals(415, send("POST", path, chunked, "Content-Type", "text/plain").status);
    var empty = BodyPublishers.noBody();
    assertEquals(200, send("POST", path, empty, "Content-Type", "text/plain").status);
    assertEquals(
        403,
        send("POST", path, empty, "Content-Type", "text/plain", "Origin", "http://evil.test")
            .status);
    assertEquals(
        403,
        send("POST", path, empty, "Content-Type", "text/plain", "Sec-Fetch-Site", "cross-site")
            .status);
  }

  private static void assertOutOfRange(
      String name, String value, String target, Response response) {
    String pattern = ".*\"%s must be from \\d+ to \\d+; found %s\".*\\s*".formatted(name, value);
    assertTrue(response.status == 400 && response.body.matches(pattern), target + " " + response);
  }

  private static List<String> extremes(JsonNode schema) {
    if (!schema.path("type").asText().equals("integer")) {
      return List.of();
    }
    long max = schema.path("maximum").asLong(Long.MAX_VALUE);
    return List.of(
        Long.toString(schema.path("minimum").asLong(0) - 1),
        BigInteger.valueOf(max).add(BigInteger.ONE).toString(),
        "18446744073709551617");
  }

  private List<Field> fields(
      String name, JsonNode reference, UnaryOperator<String> body, Set<JsonNode> visited) {
    if (reference.has("$ref")) {
      JsonNode target = api.at(reference.get("$ref").asText().substring(1));
      return visited.add(target) ? fields(name, target, body, visited) : List.of();
    }
    if (reference.has("items")) {
      return fields(name, reference.get("items"), value -> body.apply("[" + value + "]"), visited);
    }
    List<Field> fields = new ArrayList<>();
    if (!extremes(reference).isEmpty()) {
      fields.add(new Field(name, reference, body));
    }
    for (var field : reference.path("properties").properties()) {
      UnaryOperator<String> object =
          value -> body.apply("{\"%s\":%s}".formatted(field.getKey(), value));
      fields.addAll(fields(field.getKey(), field.getValue(), object, visited));
    }
    return fields;
  }

  private Response send(String method, String target, BodyPublisher body, String... headers)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + target))
            .method(method, body);
    if (headers.length > 0) {
      request.headers(headers);
    }
    var response = client.send(request.build(), BodyHandlers.ofString());
    return new Response(response.statusCode(), response.body());
  }
}
