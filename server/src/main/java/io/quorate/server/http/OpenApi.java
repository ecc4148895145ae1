package io.quorate.server.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CaseFormat;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.IdempotencyHeader;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.Failure;
import io.quorate.server.http.v1.WatchEventSource;
import io.quorate.server.security.Rule;
import java.lang.reflect.RecordComponent;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.eclipse.jetty.http.HttpStatus;

/** Generates the OpenAPI 3.0 document from the request and response types of the routes. */
final class OpenApi {
  private final OpenApiSchemas schemas = new OpenApiSchemas();

  private OpenApi() {}

  static ObjectNode of(List<Route<?, ?>> routes, String version) {
    return new OpenApi().document(routes, version);
  }

  private ObjectNode document(List<Route<?, ?>> routes, String version) {
    ObjectNode document = JsonNodeFactory.instance.objectNode().put("openapi", "3.0.3");
    document
        .putObject("info")
        .put("title", "Quorate")
        .put("version", version)
        .putObject("license")
        .put("name", "Apache-2.0")
        .put("url", "https://www.apache.org/licenses/LICENSE-2.0");
    document.putArray("servers").addObject().put("url", "/");
    ObjectNode paths = document.putObject("paths");
    // The routes under /v1 come first, so that their schemas get the unqualified names.
    routes.stream()
        .sorted(Comparator.comparing(route -> route.kind() == Route.Kind.UNVERSIONED))
        .forEach(route ->
            paths
                .withObjectProperty(route.path())
                .set(route.method().toLowerCase(Locale.ROOT), operation(route)));
    ObjectNode components = document.putObject("components");
    components.set("schemas", schemas.named());
    components
        .putObject("securitySchemes")
        .putObject("token")
        .put("type", "http")
        .put("scheme", "bearer")
        .put(
            "description",
            "a token from `quorate auth token create`; while access control is enabled, a request"
                + " needs a token or a client certificate");
    return document;
  }

  private ObjectNode operation(Route<?, ?> route) {
    ObjectNode operation =
        JsonNodeFactory.instance
            .objectNode()
            .put("operationId", route.operationId())
            .put("summary", route.summary());
    operation.putArray("tags").add(route.kind() == Route.Kind.UNVERSIONED ? "unversioned" : "v1");
    addParameters(operation, route);
    if (RequestLayout.of(route).hasBody()) {
      addContent(
          operation.putObject("requestBody").put("required", true),
          "application/json",
          schemas.define(schemaName(route, "Request"), route.components(Route.Location.BODY)));
    }
    operation.put("x-quorate-access", route.rule().name().toLowerCase(Locale.ROOT));
    ArrayNode security = operation.putArray("security");
    if (route.rule() != Rule.PUBLIC) {
      security.addObject();
      security.addObject().putArray("token");
    }
    addResponses(operation.putObject("responses"), route);
    return operation;
  }

  private static String schemaName(Route<?, ?> route, String suffix) {
    return CaseFormat.LOWER_CAMEL.to(CaseFormat.UPPER_CAMEL, route.operationId()) + suffix;
  }

  private void addParameters(ObjectNode operation, Route<?, ?> route) {
    for (RecordComponent component : route.components(Route.Location.PATH)) {
      addParameter(operation, ApiJson.name(component), "path", true, schemas.of(component));
    }
    for (RecordComponent component : route.components(Route.Location.QUERY)) {
      boolean required = !ApiJson.isOptional(component);
      addParameter(operation, ApiJson.name(component), "query", required, schemas.of(component));
    }
    for (String name : route.kind().commonParameters()) {
      ObjectNode schema =
          schemas
              .of(name.equals(CallOptions.TIMEOUT_MS) ? Long.class : String.class)
              .put("description", CallOptions.DESCRIPTIONS.get(name));
      addParameter(operation, name, "query", false, schema);
    }
    if (route.kind() == Route.Kind.WRITE) {
      ObjectNode schema =
          schemas.of(String.class).put("description", IdempotencyHeader.DESCRIPTION);
      addParameter(operation, IdempotencyHeader.NAME, "header", false, schema);
    }
  }

  private static void addParameter(
      ObjectNode operation, String name, String location, boolean required, ObjectNode schema) {
    ObjectNode parameter = operation.withArrayProperty("parameters").addObject();
    parameter.put("name", name).put("in", location).put("required", required);
    if (schema.has("description")) {
      parameter.set("description", schema.remove("description"));
    }
    parameter.set("schema", schema);
  }

  private void addResponses(ObjectNode responses, Route<?, ?> route) {
    for (int status : route.statuses()) {
      addResult(response(responses, "" + status, HttpStatus.getMessage(status)), route);
    }
    if (HttpReply.WithStatus.class.isAssignableFrom(route.responseType())) {
      addResult(response(responses, "503", "the probe failed; the body has the reason"), route);
    }
    ObjectNode failure = schemas.of(Failure.class);
    addContent(
        response(responses, "4XX", "the request was rejected and had no effect"),
        "application/json",
        failure);
    addContent(
        response(responses, "default", "the request failed; the body describes the error"),
        "application/json",
        failure);
  }

  private static ObjectNode response(ObjectNode responses, String status, String description) {
    return responses.putObject(status).put("description", description);
  }

  private void addResult(ObjectNode response, Route<?, ?> route) {
    Class<?> type = route.responseType();
    if (type == WatchEventSource.class) {
      // OpenAPI 3.0 cannot describe a stream, so this is the schema of each event's data.
      ObjectNode data = JsonNodeFactory.instance.objectNode();
      data.putArray("anyOf")
          .add(schemas.of(WatchEventSource.WatchChange.class))
          .add(schemas.of(WatchEventSource.WatchMark.class))
          .add(schemas.of(Failure.class));
      addContent(response, EventStreamWriter.MEDIA_TYPE, data);
      return;
    }
    addContent(
        response,
        type == String.class ? "text/plain" : "application/json",
        route.kind() == Route.Kind.UNVERSIONED && type.isRecord()
            ? schemas.define(schemaName(route, "Response"), ApiJson.components(type))
            : schemas.of(type));
  }

  private static void addContent(ObjectNode parent, String mediaType, ObjectNode schema) {
    parent.putObject("content").putObject(mediaType).set("schema", schema);
  }
}
