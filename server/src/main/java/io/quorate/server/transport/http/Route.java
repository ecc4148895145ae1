package io.quorate.server.transport.http;

import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One call of the HTTP port, from which its description is made, too.
 *
 * @param path its last segment may be a parameter in braces, which takes all that is left of a path
 * @param takes a record. Its components are the fields of the request: those named in the path come
 *     from there, the others from the JSON body of a POST, and else from the query
 * @param changes it may change something, so that not everybody may call it
 * @param answers a record, a protobuf message, or String for plain text
 */
record Route<Q, A>(
    String method,
    String path,
    String summary,
    boolean changes,
    Class<Q> takes,
    Class<A> answers,
    Handler<Q, A> handler) {

  /** One that changes something unless its method is GET. */
  Route(
      String method,
      String path,
      String summary,
      Class<Q> takes,
      Class<A> answers,
      Handler<Q, A> handler) {
    this(method, path, summary, !method.equals("GET"), takes, answers, handler);
  }

  /** A question that is too long for a path. */
  static <Q, A> Route<Q, A> question(
      String path, String summary, Class<Q> takes, Class<A> answers, Handler<Q, A> handler) {
    return new Route<>("POST", path, summary, false, takes, answers, handler);
  }

  /** Does what is asked; may fail with what {@link HttpErrors} knows. Must not block for long. */
  interface Handler<Q, A> {
    CompletableFuture<A> handle(Q fields, RequestContext call);
  }

  /** What a page takes: whatever its query or body says has no effect. */
  record Nothing() {}

  static <A> Route<Nothing, A> page(
      String path, String summary, Class<A> answers, Supplier<A> page) {
    return new Route<>(
        "GET",
        path,
        summary,
        Nothing.class,
        answers,
        (nothing, call) -> CompletableFuture.completedFuture(page.get()));
  }

  /** The path, after the method if that is not GET. */
  String name() {
    return method.equals("GET") ? path : method + " " + path;
  }

  boolean isPage() {
    return takes == Nothing.class;
  }

  boolean hasBody() {
    return method.equals("POST") && !isPage();
  }
}
