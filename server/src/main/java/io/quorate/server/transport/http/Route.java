package io.quorate.server.transport.http;

import io.quorate.server.api.RequestContext;
import io.quorate.server.security.Rule;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One HTTP endpoint. Routes are used both to dispatch requests and to generate the OpenAPI
 * document.
 *
 * @param path the URL path; its last segment may be a parameter in braces, which matches the rest
 *     of the request's path
 * @param requestType the record type of the request. Components that are named in the path come
 *     from the path. The others come from the JSON body of a POST request, or otherwise from the
 *     query string
 * @param rule what the endpoint requires of its caller
 * @param mutating whether the endpoint may modify state, and therefore rejects cross-origin
 *     requests
 * @param responseType the response type: a record, a protobuf message, or String for plain text
 */
record Route<Q, A>(
    Rule rule,
    String method,
    String path,
    String summary,
    boolean mutating,
    Class<Q> requestType,
    Class<A> responseType,
    Handler<Q, A> handler) {

  /** Creates a route that counts as mutating unless its method is GET. */
  Route(
      Rule rule,
      String method,
      String path,
      String summary,
      Class<Q> requestType,
      Class<A> responseType,
      Handler<Q, A> handler) {
    this(rule, method, path, summary, !method.equals("GET"), requestType, responseType, handler);
  }

  /** Creates a read-only route that uses POST because its parameters are too large for a URL. */
  static <Q, A> Route<Q, A> readOnlyPost(
      Rule rule,
      String path,
      String summary,
      Class<Q> requestType,
      Class<A> responseType,
      Handler<Q, A> handler) {
    return new Route<>(rule, "POST", path, summary, false, requestType, responseType, handler);
  }

  /**
   * Handles the requests of one route. Failures are converted to responses by {@link HttpErrors}.
   * Implementations must not block for long.
   */
  interface Handler<Q, A> {
    CompletableFuture<A> handle(Q fields, RequestContext context);
  }

  /** The request type of an endpoint without parameters. Any query string or body is ignored. */
  record NoParameters() {}

  static <A> Route<NoParameters, A> simpleGet(
      Rule rule, String path, String summary, Class<A> responseType, Supplier<A> supplier) {
    return new Route<>(
        rule,
        "GET",
        path,
        summary,
        NoParameters.class,
        responseType,
        (noParameters, context) -> CompletableFuture.completedFuture(supplier.get()));
  }

  /** Returns the path, prefixed with the method unless the method is GET. */
  String name() {
    return method.equals("GET") ? path : method + " " + path;
  }

  boolean isParameterless() {
    return requestType == NoParameters.class;
  }

  boolean hasBody() {
    return method.equals("POST") && !isParameterless();
  }
}
