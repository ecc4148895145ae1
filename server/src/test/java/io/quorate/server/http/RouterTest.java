package io.quorate.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RouterTest {
  private final Router router =
      Router.withIndex(
          List.of(
              route("GET", "/v1/c", "list"),
              route("GET", "/v1/c/{c}", "get"),
              route("DELETE", "/v1/c/{c}", "drop"),
              route("GET", "/v1/c/{c}/d/{id}", "document"),
              route("GET", "/v1/c/{c}/d/count", "count"),
              route("POST", "/v1/c/{c}/d", "insert")));

  private static Route<?, ?> route(String method, String path, String id) {
    return Route.v1(method, path, id, "")
        .read(Route.NoParameters.class, String.class, (_, _) -> new CompletableFuture<>());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/v1/c/            | list {}",
        "/v1/c/a%2Fb+%20;x | get {c=a/b+ ;x}",
        "/v1/c/a//b/../    | get {c=a//b/../}",
        "/v1/c/a%2Fd/d/x/y | document {c=a/d, id=x/y}",
        "/v1/c/a/d/count   | count {c=a}"
      })
  void theMostSpecificRouteMatches(String path, String expected) {
    Router.Match match = router.find("GET", path);
    assertEquals(expected, match.route().operationId() + " " + new TreeMap<>(match.parameters()));
  }

  @ParameterizedTest
  @CsvSource({"/v1/c/a/d", "/v1/c/a/d/", "/v1/c/a/d/x", "/v1/c/"})
  void aShorterRouteDoesNotCaptureAWrongMethod(String path) {
    assertEquals(
        405, assertThrows(HttpException.class, () -> router.find("DELETE", path)).status());
  }
}
