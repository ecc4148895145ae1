package io.quorate.server.transport.http;

import io.quorate.proto.v1.ErrorCode;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Finds the route of a request by its method and path. */
final class Router {
  private final List<Route<?, ?>> routes;

  private Router(List<Route<?, ?>> routes) {
    this.routes = routes;
  }

  /** The routes, and at / what there is. */
  static Router withIndex(List<Route<?, ?>> routes) {
    Map<String, String> endpoints = new LinkedHashMap<>();
    routes.forEach(route -> endpoints.put(route.name(), route.summary()));
    List<Route<?, ?>> all = new ArrayList<>(routes);
    all.add(Route.page("/", "what there is", Index.class, () -> new Index(endpoints)));
    return new Router(all);
  }

  /** From the path of each endpoint, with its method if that is not GET, to what it is for. */
  record Index(Map<String, String> endpoints) {}

  /**
   * @param parameters what the path says, decoded
   */
  record Match(Route<?, ?> route, Map<String, String> parameters) {}

  /**
   * Throws HttpException when there is none.
   *
   * @param path as it was sent: a slash that is part of a key may be there as %2F or as itself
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
          404, ErrorCode.NOT_FOUND, "nothing is at " + path + "; / names what there is");
    }
    return matches.stream()
        .filter(match -> match.route().method().equals(method.equals("HEAD") ? "GET" : method))
        .findFirst()
        .orElseThrow(() -> wrongMethod(method, path, matches));
  }

  private static HttpException wrongMethod(String method, String path, List<Match> matches) {
    TreeSet<String> allowed = new TreeSet<>();
    matches.forEach(match -> allowed.add(match.route().method()));
    String message = path + " takes " + String.join(" or ", allowed) + ", not " + method;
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
          "after each % of a path two hexadecimal digits must stand; found " + parameter);
    }
    if (text.indexOf('\uFFFD') >= 0) { // stands for what is none; no other key must be meant by it
      throw HttpException.invalid("a path must be text in UTF-8; found " + parameter);
    }
    return text;
  }
}
