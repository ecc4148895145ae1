package io.quorate.e2e.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.testing.Schema;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * Calls operations as a generated client does, using only the server's OpenAPI document. Fails the
 * test if a request or a response does not match the document.
 */
final class OpenApiClient {
  private final HttpClient http;
  private final String server;
  private JsonNode document = MissingNode.getInstance();

  /** Creates a client of a server such as {@code http://127.0.0.1:7402}. */
  OpenApiClient(HttpClient http, String server) {
    this.http = http;
    this.server = server;
  }

  /** Parses JSON that is written with single quotes. */
  static JsonNode json(String text) throws IOException {
    return new ObjectMapper().readTree(text.replace('\'', '"'));
  }

  /**
   * Calls an operation and returns its successful response.
   *
   * @param arguments the parameters and the fields of the body, as for {@link #json}
   */
  JsonNode call(String operationId, String arguments) throws IOException, InterruptedException {
    return send(operationId, arguments, 0);
  }

  /** Calls an operation that must fail with the given status, and returns the error. */
  JsonNode fail(int status, String operationId, String arguments)
      throws IOException, InterruptedException {
    return send(operationId, arguments, status);
  }

  private JsonNode send(String operationId, String arguments, int errorStatus)
      throws IOException, InterruptedException {
    if (document.isMissingNode()) {
      var fetch = HttpRequest.newBuilder(URI.create(server + "/openapi.json")).build();
      document = new ObjectMapper().readTree(http.send(fetch, BodyHandlers.ofString()).body());
    }
    for (var path : document.get("paths").properties()) {
      for (var method : path.getValue().properties()) {
        JsonNode operation = method.getValue();
        if (operation.get("operationId").asText().equals(operationId)) {
          HttpRequest request =
              request(method.getKey(), path.getKey(), operation, (ObjectNode) json(arguments));
          return check(operation, http.send(request, BodyHandlers.ofString()), errorStatus);
        }
      }
    }
    throw new AssertionError("no operation is named " + operationId);
  }

  private HttpRequest request(
      String method, String template, JsonNode operation, ObjectNode fields) {
    String path = template;
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (JsonNode parameter : operation.path("parameters")) {
      String name = parameter.get("name").asText();
      JsonNode value = fields.remove(name);
      if (value == null) {
        assertFalse(parameter.get("required").asBoolean(), name + " is required");
        continue;
      }
      Schema.check(document, parameter.get("schema"), value, name);
      String encoded = URLEncoder.encode(value.asText(), UTF_8).replace("+", "%20");
      if (parameter.get("in").asText().equals("path")) {
        path = path.replace("{" + name + "}", encoded);
      } else {
        query.add(name + "=" + encoded);
      }
    }
    var request = HttpRequest.newBuilder(URI.create(server + path + query));
    String verb = method.toUpperCase(Locale.ROOT);
    if (!operation.has("requestBody")) {
      assertTrue(fields.isEmpty(), "undocumented parameters " + fields);
      return request.method(verb, BodyPublishers.noBody()).build();
    }
    Schema.check(
        document, operation.at("/requestBody/content/application~1json/schema"), fields, "request");
    return request
        .header("Content-Type", "application/json")
        .method(verb, BodyPublishers.ofString(fields.toString()))
        .build();
  }

  private JsonNode check(JsonNode operation, HttpResponse<String> response, int errorStatus)
      throws IOException {
    String status = Integer.toString(response.statusCode());
    if (errorStatus == 0) {
      assertTrue(operation.get("responses").has(status), status + " " + response.body());
    } else {
      assertEquals(errorStatus, response.statusCode(), response.body());
    }
    JsonNode described = operation.get("responses").get(errorStatus == 0 ? status : "default");
    JsonNode body = new ObjectMapper().readTree(response.body());
    Schema.check(document, described.at("/content/application~1json/schema"), body, "response");
    return body;
  }
}
