package io.quorate.server.transport.http;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.security.Rule;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Finds the route for an HTTP request by its method and path. Thread-safe. */
final class Router {
  private final List<Route<?, ?>> routes;

  private Router(List<Route<?, ?>> routes) {
    this.routes = routes;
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
  record Match(Route<?, ?> route, Map<String, String> parameters) {}

  /**
   * Returns the route that matches a request.
   *
   * @param path the raw request path; a slash within a key may be literal or encoded as %2F
   * @throws HttpException if no route matches, or the path is not encoded correctly
   */
  Match find(String method, String path) {
    List<Match> matches = new ArrayList<>();
    for (Route<?, ?> route : routes) {
      int parameter = route.path().indexOf('{');
      if (parameter < 0) {
        if (path.equals(route.path()) || path.equals(route.path() + "/")) {
          matches.add(new Match(route, Map.of()));
        }
      } else if (path.length() > parameter
          && path.startsWith(route.path().substring(0, parameter))) {
        matches.add(
            new Match(
                route,
                Map.of(
                    route.path().substring(parameter + 1, route.path().length() - 1),
                    decode(path.substring(parameter)))));
      }
    }
    if (matches.isEmpty()) {
      throw new HttpException(
          404, ErrorCode.NOT_FOUND, "no endpoint at " + path + "; GET / lists the endpoints");
    }
    return matches.stream()
        .filter(match -> match.route().method().equals(method.equals("HEAD") ? "GET" : method))
        .findFirst()
        .orElseThrow(() -> wrongMethod(method, path, matches));
  }

  private static HttpException wrongMethod(String method, String path, List<Match> matches) {
    TreeSet<String> allowed = new TreeSet<>();
    matches.forEach(match -> allowed.add(match.route().method()));
    String message = path + " requires method " + String.join(" or ", allowed) + ", not " + method;
    if (allowed.contains("GET")) {
      allowed.add("HEAD");
    }
    return new HttpException(
        405, ErrorCode.INVALID_ARGUMENT, message, Map.of("Allow", String.join(", ", allowed)));
  }

  private static String decode(String parameter) {
    String text;
    try {
      text = URLDecoder.decode(parameter.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid(
          "each % in a path must be followed by two hexadecimal digits; found " + parameter);
    }
    // The decoder replaces invalid UTF-8 with U+FFFD instead of throwing an exception.
    if (text.indexOf('\uFFFD') >= 0) {
      throw HttpException.invalid("the path must be valid UTF-8; found " + parameter);
    }
    return text;
  }
}
