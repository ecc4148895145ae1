package io.quorate.server.http;

import static java.util.stream.Collectors.joining;

import io.quorate.server.admission.Admission;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.Route;
import io.quorate.server.security.TransportSecurity;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;

/**
 * Provides the rows of the endpoint table in docs/reference/http.md. This class is in the server's
 * package because the routes are not public.
 */
public final class RouteTable {
  private RouteTable() {}

  /** Returns the name, description, query parameters and body fields of every route under /v1. */
  @SuppressWarnings("NullAway") // The server is never started, so it calls none of its handlers.
  public static List<List<String>> rows() {
    var access = new HttpGuard(true, false, List.of());
    var config =
        new HttpConfig(
            "",
            0,
            TransportSecurity.DISABLED,
            Admission.unrestricted(),
            access,
            Duration.ZERO,
            0,
            NetworkSettings.DEFAULT_CONNECTIONS,
            "",
            0,
            true,
            List.of());
    var health =
        (NodeHealth)
            Proxy.newProxyInstance(
                RouteTable.class.getClassLoader(),
                new Class<?>[] {NodeHealth.class},
                (_, _, _) -> null);
    try (var server = new HttpServer(config, null, health, null)) {
      return server.routes().stream()
          .filter(route -> route.kind() != Route.Kind.UNVERSIONED)
          .map(RouteTable::row)
          .toList();
    }
  }

  private static List<String> row(Route<?, ?> route) {
    String summary = route.summary();
    return List.of(
        "`" + route.method() + " " + route.path() + "`",
        "`" + route.operationId() + "` " + summary + ".",
        fields(route, Route.Location.QUERY),
        fields(route, Route.Location.BODY));
  }

  private static String fields(Route<?, ?> route, Route.Location location) {
    return route.components(location).stream()
        .filter(field -> !ApiJson.name(field).endsWith("_base64"))
        .map(field ->
            "`" + ApiJson.name(field) + "`" + (ApiJson.isOptional(field) ? "" : " (required)"))
        .collect(joining(", "));
  }
}
