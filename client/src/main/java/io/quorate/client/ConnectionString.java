package io.quorate.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A parsed connection string of the form {@code
 * quorate://host:port,host:port/?option=value&option=value}. The scheme is optional. {@link
 * QuorateClientBuilder#connectionString} lists the options.
 */
record ConnectionString(List<String> endpoints, boolean https, Map<String, String> options) {
  static final String HTTPS = "https://";
  private static final String SCHEME = "quorate://";
  private static final int DEFAULT_PORT = 7400;
  private static final String URL_HINT = "; use a node's gRPC address, not its HTTP URL";

  static ConnectionString parse(String text) {
    var rest = text.startsWith(SCHEME) ? text.substring(SCHEME.length()) : text;
    var queryStart = rest.indexOf('?');
    var hosts = queryStart < 0 ? rest : rest.substring(0, queryStart);
    if (hosts.endsWith("/")) {
      hosts = hosts.substring(0, hosts.length() - 1);
    }
    return new ConnectionString(
        endpoints(hosts),
        hosts.contains(HTTPS),
        queryStart < 0 ? Map.of() : options(rest.substring(queryStart + 1)));
  }

  private static List<String> endpoints(String hosts) {
    var endpoints = new ArrayList<String>();
    for (var host : hosts.split(",", -1)) {
      endpoints.add(endpoint(host.strip(), true));
    }
    return List.copyOf(endpoints);
  }

  /**
   * Validates a {@code host:port} endpoint, and appends the default port if the port is optional
   * and missing. An IPv6 host must be in brackets. Removes {@code http://} or {@code https://},
   * after which the port is required.
   */
  static String endpoint(String text, boolean portOptional) {
    var hasPort = text.indexOf(':', Math.max(0, text.lastIndexOf(']'))) >= 0;
    var endpoint =
        portOptional && !hasPort
            ? text + ":" + DEFAULT_PORT
            : text.replaceFirst("^https?://([^/]*)/?$", "$1");
    try {
      // Parse the endpoint as a URI authority, because gRPC parses it that way.
      var uri = new URI("//" + endpoint);
      if (uri.getHost() != null
          && uri.getUserInfo() == null
          && uri.getPort() > 0
          && uri.getPort() < 65_536
          && endpoint.equals(uri.getRawAuthority())) {
        return endpoint;
      }
    } catch (URISyntaxException e) {
      // Fall through to the exception below, which quotes the whole endpoint.
    }
    var hint = "";
    if (text.startsWith(SCHEME) || text.contains(",")) {
      hint = "; pass each endpoint separately, or use connectionString";
    } else if (text.contains("://")) {
      hint = URL_HINT;
    } else if (!hasPort && !portOptional) {
      hint = "; add the port, normally " + DEFAULT_PORT;
    }
    throw new IllegalArgumentException(
        "endpoint must be HOST:PORT, where HOST consists of letters, digits, '-' and '.', or is an IPv6 address in brackets; found \"%s\"%s"
            .formatted(text, hint));
  }

  private static Map<String, String> options(String query) {
    var options = new LinkedHashMap<String, String>();
    for (var pair : query.split("&", -1)) {
      if (pair.isEmpty()) {
        continue;
      }
      var equals = pair.indexOf('=');
      if (equals < 0) {
        throw new IllegalArgumentException("option must be NAME=VALUE; found \"" + pair + "\"");
      }
      var name = pair.substring(0, equals);
      var value = URLDecoder.decode(pair.substring(equals + 1), StandardCharsets.UTF_8);
      if (options.put(name, value) != null) {
        throw new IllegalArgumentException("option \"" + name + "\" is specified twice");
      }
    }
    return options;
  }
}
