package io.quorate.server.http;

import com.google.common.base.Suppliers;
import com.google.common.collect.Maps;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.Route;
import io.quorate.server.security.Rule;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.eclipse.jetty.http.pathmap.UriTemplatePathSpec;
import org.jspecify.annotations.Nullable;

/** Finds the route for an HTTP request by its method and path. Thread-safe. */
final class Router {
  /** The routes, ordered from the most to the least specific path. */
  private final List<Template> templates;

  private Router(List<Route<?, ?>> routes) {
    this.templates =
        routes.stream()
            .map(Template::of)
            .sorted(
                Comparator.comparingInt((Template template) -> -template.depth())
                    .thenComparingInt(template -> template.spec.getVariableCount()))
            .toList();
  }

  /**
   * The compiled path of a route.
   *
   * @param prefix the part before the first parameter, which rules out most routes without a
   *     regular expression
   * @param layout computed on first use, to keep reflection out of startup
   */
  private record Template(
      Route<?, ?> route, UriTemplatePathSpec spec, String prefix, Supplier<RequestLayout> layout) {
    static Template of(Route<?, ?> route) {
      return new Template(
          route,
          new UriTemplatePathSpec(route.path()),
          route.path().split("\\{", 2)[0],
          Suppliers.memoize(() -> RequestLayout.of(route)));
    }

    int depth() {
      return spec.getPathDepth();
    }

    /** Returns the undecoded path parameters, or null if the path does not match. */
    @Nullable Map<String, String> match(String path) {
      if (!path.startsWith(prefix)) {
        return null;
      }
      if (!route.path().endsWith("}")) {
        boolean trailingSlash = path.length() > 1 && path.endsWith("/");
        return spec.getPathParams(trailingSlash ? path.substring(0, path.length() - 1) : path);
      }
      // A template matches single segments, so escape the slashes in the last parameter.
      String[] segments = path.split("/", depth() + 1);
      segments[segments.length - 1] = segments[segments.length - 1].replace("/", "%2F");
      return spec.getPathParams(String.join("/", segments));
    }
  }

  /** Creates a router for the given routes, plus an index of them at {@code /}. */
  static Router withIndex(List<Route<?, ?>> routes) {
    Map<String, String> endpoints = new LinkedHashMap<>();
    routes.forEach(route -> endpoints.put(route.name(), route.summary()));
    List<Route<?, ?>> all = new ArrayList<>(routes);
    all.add(
        Route.simpleGet(
            Rule.AUTHENTICATED,
            "/",
            "lists the endpoints",
            Index.class,
            () -> new Index(endpoints)));
    return new Router(all);
  }

  /**
   * The response to {@code GET /}, which maps the name of each endpoint to a short description. The
   * name is the URL path, prefixed with the HTTP method for methods other than GET.
   */
  record Index(Map<String, String> endpoints) {}

  /**
   * A route that matches a request.
   *
   * @param parameters the decoded path parameters
   */
  record Match(Route<?, ?> route, RequestLayout layout, Map<String, String> parameters) {}

  /**
   * Returns the route that matches a request. Of the paths that match, only those with the most
   * segments are considered, and a literal segment takes precedence over a parameter.
   *
   * @param path the raw request path; a slash within a key may be literal or encoded as %2F
   * @throws HttpException if no route matches, or the path is not encoded correctly
   */
  Match find(String method, String path) {
    String wanted = method.equals("HEAD") ? "GET" : method;
    List<Template> matches = new ArrayList<>();
    for (Template template : templates) {
      if (!matches.isEmpty() && template.depth() < matches.getFirst().depth()) {
        break;
      }
      Map<String, String> parameters = template.match(path);
      if (parameters != null) {
        // HAProxy sends its health checks with OPTIONS by default.
        if (template.route.method().equals(wanted)
            || (template.route.rule() == Rule.PUBLIC && method.equals("OPTIONS"))) {
          return new Match(
              template.route,
              template.layout.get(),
              Map.copyOf(Maps.transformValues(parameters, Router::decode)));
        }
        matches.add(template);
      }
    }
    if (matches.isEmpty()) {
      throw new HttpException(
          404, ErrorCode.NOT_FOUND, "no endpoint at " + path + "; GET / lists the endpoints");
    }
    throw wrongMethod(method, path, matches);
  }

  private static HttpException wrongMethod(String method, String path, List<Template> matches) {
    TreeSet<String> allowed = new TreeSet<>();
    matches.forEach(match -> allowed.add(match.route().method()));
    String message = path + " requires method " + String.join(" or ", allowed) + ", not " + method;
    if (allowed.contains("GET")) {
      allowed.add("HEAD");
    }
    return new HttpException(
        405, ErrorCode.INVALID_ARGUMENT, message, Map.of("Allow", String.join(", ", allowed)));
  }

  /** Decodes percent-encoded UTF-8, and throws an HttpException if it is invalid. */
  static String decode(String parameter) {
    String text;
    try {
      text = URLDecoder.decode(parameter.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid(
          "each % in a URL must be followed by two hexadecimal digits; found " + parameter);
    }
    // The decoder replaces invalid UTF-8 with U+FFFD instead of throwing an exception, but a name
    // may also contain that character.
    if (text.indexOf('\uFFFD') >= 0
        && URLDecoder.decode(parameter.replaceAll("(?i)%EF%BF%BD", "_"), StandardCharsets.UTF_8)
                .indexOf('\uFFFD')
            >= 0) {
      throw HttpException.invalid("the URL must be valid UTF-8; found " + parameter);
    }
    return text;
  }
}
