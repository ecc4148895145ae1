package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.collect.Lists;
import io.quorate.fuzz.HttpConnection.Request;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * Generates requests from the node's OpenAPI document, so that new routes and fields are fuzzed
 * automatically. Most values are valid, and the others are boundary values. Not thread-safe.
 */
final class HttpRequestGenerator {
  /**
   * One method of one path.
   *
   * @param paths matches at least the paths of all requests that the node routes to this operation
   */
  record Operation(String method, String path, Pattern paths, JsonNode description) {
    String id() {
      return description.path("operationId").asText();
    }

    boolean requiresClusterPermission() {
      return description.path("x-quorate-access").asText().startsWith("cluster");
    }

    boolean matches(Request request) {
      return method.equals(request.method().replace("HEAD", "GET"))
          && paths.matcher(request.path()).matches();
    }
  }

  /** Valid values by field name, or by type for other fields. Each key is a list of names. */
  private static final String EXAMPLES =
      """
      {"key keys": ["app/a", "app/b", "secret/a"], "prefix start key_prefix": ["app", "secret"],
       "end": ["apq", "t"], "collection name": ["app", "app", "app2", "secret"],
       "id ids": ["a", "b", "7"], "lease_id": ["7", "8"], "node": ["n1"], "user": ["app2"],
       "role roles": ["app2", "admin", "master", "replica"], "mode": ["async", "semi-sync"],
       "vector": [[1, 0], [0.5, -1]], "dimension": [2], "text query": ["word"],
       "vector_base64": ["AACAPwAAAAA=", "AADAfwAAgD8="],
       "indexes add_indexes drop_indexes order_by unset remove": ["n", "o.p"],
       "text_fields texts field": ["t"], "url": ["%s"], "relation": ["=", "!=", "<", ">"],
       "metadata set": [{"n": 2, "t": "word"}, {"n": [2.5, true], "o": {"p": null}}],
       "filter": [{"n": 1}, {"$or": [{"n": {"$gte": 1}}, {"o.p": {"$in": [1, "a"]}}]}],
       "consistency": ["lease", "session", "eventual", "bounded:1s"], "encoding": ["base64"],
       "concern": ["majority", "all", "local", "1"], "ttl_ms timeout_ms window_ms": [60000],
       "revision if_revision at_revision create_revision": ["0", "1"],
       "base64": ["YXBwL2E=", "c2VjcmV0L2E=", "/w=="],
       "string": ["a"], "integer": [1, 2], "number": [0.5], "boolean": [true, false]}
      """
          .formatted(Workspace.CLOSED_URL);

  private static final String BOUNDARY_VALUES =
      """
      [null, "", " ", "\\u0000", "\\ud800", "\\uffff", "..", "*", "a.", "$in", "%s", "-1",
       "18446744073709551615", 0, -1, 1001, 2147483647, 2147483648, 9223372036854775807,
       -9223372036854775808, 18446744073709551616, 1e-46, 3e38, 1e300, true,
       [], [null], [[]], {}, {"": {}}]
      """
          .formatted("a".repeat(5_000));

  /**
   * Maps the request fields whose values cannot be guessed to the response fields that have them.
   */
  private static final Map<String, String> OPAQUE_FIELDS =
      Map.of(
          "cursor",
          "cursor",
          "page",
          "next_page",
          "token",
          "token",
          "after",
          "token",
          "if_revision",
          "revision");

  private static final Pattern OPAQUE_VALUE =
      Pattern.compile(
          "\"(%s)\": ?\"([\\w=-]+)\"".formatted(String.join("|", OPAQUE_FIELDS.values())));

  private final ObjectMapper json = new ObjectMapper();
  private final JsonNode document;
  private final JsonNode boundaryValues;
  private final List<Operation> operations = new ArrayList<>();
  private final Map<String, JsonNode> examples = new HashMap<>();
  private final Map<String, String> observed = new HashMap<>();
  private final Random random = new Random();

  HttpRequestGenerator(String openApi) throws JsonProcessingException {
    document = json.readTree(openApi);
    boundaryValues = json.readTree(BOUNDARY_VALUES);
    for (var entry : json.readTree(EXAMPLES).properties()) {
      for (var name : entry.getKey().split(" ", -1)) examples.put(name, entry.getValue());
    }
    for (var path : document.path("paths").properties()) {
      var paths = Pattern.compile(path.getKey().replaceAll("\\{\\w+}", ".*") + "/?");
      for (var method : path.getValue().properties()) {
        var name = method.getKey().toUpperCase(Locale.ROOT);
        operations.add(new Operation(name, path.getKey(), paths, method.getValue()));
      }
    }
  }

  List<Operation> operations() {
    return operations;
  }

  /** Remembers the opaque values in a response, for use in later requests of any role. */
  void observe(String response) {
    OPAQUE_VALUE.matcher(response).results().forEach(m -> observed.put(m.group(1), m.group(2)));
  }

  /** Returns a request that depends only on the arguments and the observed values. */
  Request generate(Operation operation, long seed) {
    random.setSeed(seed);
    var path = operation.path();
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    var headers = new StringBuilder();
    for (var parameter : operation.description().path("parameters")) {
      if (!parameter.path("required").asBoolean() && !includesOptionalField()) continue;
      var name = parameter.path("name").asText();
      var value = value(name, parameter.path("schema"));
      var text = URLEncoder.encode(value.asText(), UTF_8).replace("+", "%20");
      switch (parameter.path("in").asText()) {
        case "path" -> path = path.replace("{" + name + "}", text);
        case "query" -> query.add(name + "=" + text);
        default -> headers.append(name + ": " + text + "\n");
      }
    }
    var body = "";
    var schema = operation.description().at("/requestBody/content/application~1json/schema");
    if (!schema.isMissingNode()) {
      headers.append("Content-Type: application/json\n");
      body = escapeNonAscii(value("", schema).toString());
    }
    return new Request(operation.method(), path + query, headers.toString(), body);
  }

  /** Includes few optional fields, because many of them are mutually exclusive. */
  private boolean includesOptionalField() {
    return random.nextInt(4) == 0;
  }

  private JsonNode value(String name, JsonNode schema) {
    if (schema.has("$ref")) {
      return value(name, document.at(schema.path("$ref").asText().substring(1)));
    }
    if (random.nextInt(12) == 0) return pick(boundaryValues);
    if (schema.has("enum")) return pick(schema.path("enum"));
    var opaque = observed.get(OPAQUE_FIELDS.getOrDefault(name, ""));
    if (opaque != null) return new TextNode(opaque);
    var type = schema.path("type").asText();
    var known = examples.get(name.endsWith("_base64") ? "base64" : name);
    if (type.equals("array") && (known == null || !known.path(0).isArray())) {
      var array = json.createArrayNode();
      for (var i = random.nextInt(2); i >= 0; i--) array.add(value(name, schema.path("items")));
      return array;
    }
    if (schema.has("properties")) {
      var required = Lists.newArrayList(schema.path("required"));
      var object = json.createObjectNode();
      for (var field : schema.path("properties").properties()) {
        if (required.contains(new TextNode(field.getKey())) || includesOptionalField()) {
          object.set(field.getKey(), value(field.getKey(), field.getValue()));
        }
      }
      return object;
    }
    return pick(known != null ? known : examples.getOrDefault(type, boundaryValues));
  }

  private JsonNode pick(JsonNode array) {
    return array.path(random.nextInt(array.size()));
  }

  private static String escapeNonAscii(String text) {
    var escaped = new StringBuilder();
    text.chars()
        .forEach(c -> escaped.append(c < 128 ? Character.toString(c) : "\\u%04x".formatted(c)));
    return escaped.toString();
  }
}
