package io.quorate.server.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.Route;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/** Builds the request record of a route from the path, the query string and the body. */
final class RequestDecoder<Q> {
  private static final List<HttpHeader> PRECONDITIONS =
      List.of(HttpHeader.IF_MATCH, HttpHeader.IF_NONE_MATCH, HttpHeader.IF_UNMODIFIED_SINCE);

  private final Route<Q, ?> route;
  private final RequestLayout layout;
  private final CallOptions options;
  private final Q parameters;

  /**
   * Parses the path and query parameters.
   *
   * @throws HttpException if a parameter is unknown or invalid
   */
  RequestDecoder(
      Route<Q, ?> route,
      RequestLayout layout,
      Map<String, String> pathParameters,
      Request request) {
    this.route = route;
    this.layout = layout;
    boolean versioned = route.kind() != Route.Kind.UNVERSIONED;
    Map<String, String> query =
        versioned || !(route.isParameterless() || layout.hasBody())
            ? query(request, versioned)
            : new HashMap<>();
    options = CallOptions.extract(route.kind(), query);
    if (versioned) {
      rejectUnknown(query);
      rejectPreconditionHeaders(request);
    }
    query.putAll(pathParameters);
    parameters = ApiJson.parseParameters(query, route.requestType());
    if (versioned) {
      rejectBlank(query);
    }
  }

  /**
   * Rejects a number or flag that is empty or "null", which Jackson treats as absent. An unset
   * variable in a script would otherwise make a conditional request unconditional.
   */
  private void rejectBlank(Map<String, String> query) {
    for (RecordComponent component : layout.queryComponents()) {
      String name = ApiJson.name(component);
      if (query.containsKey(name) && ApiJson.value(component, parameters) == null) {
        throw HttpException.invalid("query parameter \"" + name + "\" has no value");
      }
    }
  }

  /**
   * Parses the query string. Jetty's parser would replace invalid UTF-8 and so address another key,
   * because the server accepts ambiguous URIs.
   */
  private static Map<String, String> query(Request request, boolean rejectDuplicates) {
    Map<String, String> query = new LinkedHashMap<>();
    String text = Objects.requireNonNullElse(request.getHttpURI().getQuery(), "");
    for (String parameter : Splitter.on('&').omitEmptyStrings().split(text.replace('+', ' '))) {
      String[] parts = parameter.split("=", 2);
      String name = Router.decode(parts[0]);
      String value = parts.length == 2 ? Router.decode(parts[1]) : "";
      if (query.putIfAbsent(name, value) != null && rejectDuplicates) {
        throw HttpException.invalid("query parameter \"" + name + "\" is repeated");
      }
    }
    return query;
  }

  private void rejectUnknown(Map<String, String> query) {
    if (query.isEmpty()) {
      return;
    }
    List<String> valid = validQueryParameters();
    for (String name : query.keySet()) {
      if (!valid.contains(name)) {
        throw HttpException.invalid(
            "unknown query parameter \"%s\"; the valid parameters are %s".formatted(name, valid));
      }
    }
  }

  /** Rejects a write that the client believes to be conditional, although it would not be. */
  private void rejectPreconditionHeaders(Request request) {
    for (HttpHeader header : PRECONDITIONS) {
      if (route.mutating() && request.getHeaders().contains(header)) {
        throw HttpException.invalid(
            "the %s header is not supported; make a write conditional with \"if_revision\" or \"if_absent\""
                .formatted(header));
      }
    }
  }

  private List<String> validQueryParameters() {
    List<String> valid = new ArrayList<>();
    layout.queryComponents().forEach(component -> valid.add(ApiJson.name(component)));
    valid.addAll(route.kind().commonParameters());
    return valid;
  }

  CallOptions options() {
    return options;
  }

  /**
   * Returns the request record.
   *
   * @param body the JSON body, or null if there is none
   * @throws HttpException if the body is invalid or a required field is missing
   */
  Q decode(byte @Nullable [] body) {
    if (body != null && layout.hasBody()) {
      return ApiJson.requireComplete(merge(ApiJson.parseBody(body, route.requestType())));
    }
    // Ignoring a field such as "if_revision" or "dry_run" would do what the client tried to
    // prevent.
    if (body != null && body.length > 0 && !ApiJson.parseBody(body, ObjectNode.class).isEmpty()) {
      throw HttpException.invalid(
          "%s %s takes no body; its query parameters are %s"
              .formatted(route.method(), route.path(), validQueryParameters()));
    }
    return ApiJson.requireComplete(parameters);
  }

  /**
   * Combines the body with the parameters. The body may repeat a parameter with the same value, so
   * that a client can send back a resource that it has read.
   */
  private Q merge(Q body) {
    List<RecordComponent> components = ApiJson.components(route.requestType());
    @Nullable Object[] values = new Object[components.size()];
    for (int i = 0; i < values.length; i++) {
      RecordComponent component = components.get(i);
      Object inBody = ApiJson.value(component, body);
      Route.Location location = layout.locations().get(i);
      values[i] = location == Route.Location.BODY ? inBody : ApiJson.value(component, parameters);
      if (location != Route.Location.BODY && inBody != null && !inBody.equals(values[i])) {
        throw HttpException.invalid(
            "\"%s\" belongs in the %s; remove it from the body"
                .formatted(
                    ApiJson.name(component),
                    location == Route.Location.PATH ? "path" : "query string"));
      }
    }
    try {
      return route.requestType().cast(layout.constructor().newInstance(values));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
