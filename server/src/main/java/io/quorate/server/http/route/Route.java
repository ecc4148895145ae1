package io.quorate.server.http.route;

import com.google.common.base.CaseFormat;
import com.google.common.collect.Sets;
import io.quorate.server.admission.CallType;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestContext;
import io.quorate.server.security.Rule;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One HTTP endpoint. Routes are used both to dispatch requests and to generate the OpenAPI
 * document. Define a route under {@code /v1} with {@link #v1}:
 *
 * <pre>{@code
 * Route.v1("PUT", "/v1/keys/{key}", "putKey", "sets a key")
 *     .write(PutKey.class, PutKeyResponse.class, (request, call) -> call.write(...).thenApply(...))
 * }</pre>
 *
 * @param rule what the endpoint requires of its caller
 * @param path the URL path. Any segment may be a parameter in braces. A parameter in the last
 *     segment matches the rest of the request's path, including slashes
 * @param operationId the unique name of the operation, which generated clients use as a method name
 * @param mutating whether the endpoint may modify state, and therefore rejects cross-origin
 *     requests
 * @param statuses the status codes of a successful response; the first is the default
 * @param requestType the record type of the request; see {@link #locationOf}. Its constructor must
 *     accept null for every component
 * @param responseType the response type: a record, a protobuf message, an {@link EventSource}, or
 *     String for plain text
 */
public record Route<Q, A>(
    Rule rule,
    String method,
    String path,
    String operationId,
    String summary,
    Kind kind,
    boolean mutating,
    Set<Trait> traits,
    List<Integer> statuses,
    Class<Q> requestType,
    Class<A> responseType,
    CallHandler<Q, A> handler) {

  /** Determines which query parameters a route accepts in addition to those of its request type. */
  public enum Kind {
    /** A route outside {@code /v1}. */
    UNVERSIONED(),
    /** A route that calls {@link ApiCall#read}. */
    READ(CallOptions.CONSISTENCY, CallOptions.TOKEN, CallOptions.TIMEOUT_MS),
    /** A route that calls {@link ApiCall#write} exactly once. */
    WRITE(CallOptions.CONCERN, CallOptions.TIMEOUT_MS),
    /** Any other route under {@code /v1}. */
    OTHER(CallOptions.TIMEOUT_MS);

    @SuppressWarnings("ImmutableEnumChecker") // List.of returns an immutable list.
    private final List<String> commonParameters;

    Kind(String... commonParameters) {
      this.commonParameters = List.of(commonParameters);
    }

    public List<String> commonParameters() {
      return commonParameters;
    }
  }

  /** An optional property of a route. */
  public enum Trait {
    /** See {@link Route#asNonBlocking}. */
    NON_BLOCKING,
    /** The route obtains or keeps a lease or a lock, and has {@link Priority#URGENT}. */
    URGENT,
    /** The route may wait for a lock. */
    WAITING
  }

  /** The part of an HTTP request that holds a component of the request record. */
  public enum Location {
    PATH,
    QUERY,
    BODY
  }

  /** Marks a component that comes from the query string although the route has a body. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  public @interface InQuery {}

  /**
   * Handles the requests of one route. A failure is converted to an error response. Implementations
   * must not block for long.
   */
  public interface CallHandler<Q, A> {
    CompletableFuture<A> handle(Q fields, ApiCall call);
  }

  /** A {@link CallHandler} that needs only the context of its request. */
  public interface Handler<Q, A> {
    CompletableFuture<A> handle(Q fields, RequestContext context);
  }

  /** The request type of an endpoint without parameters of its own. Any body is ignored. */
  public record NoParameters() {}

  /** Creates a route outside {@code /v1} that counts as mutating unless its method is GET. */
  public Route(
      Rule rule,
      String method,
      String path,
      String summary,
      Class<Q> requestType,
      Class<A> responseType,
      Handler<Q, A> handler) {

    this(
        rule,
        method,
        path,
        operationIdOf(path),
        summary,
        Kind.UNVERSIONED,
        !method.equals("GET"),
        Set.of(),
        List.of(200),
        requestType,
        responseType,
        (fields, call) -> handler.handle(fields, call.context()));
  }

  /** Derives a name from a path, for example kvGet from {@code /kv/get/{key}}. */
  private static String operationIdOf(String path) {
    int parameter = path.indexOf("/{");
    String words = path.substring(1, parameter < 0 ? path.length() : parameter);
    return CaseFormat.LOWER_HYPHEN.to(
        CaseFormat.LOWER_CAMEL, words.replace('/', '-').replace('.', '-').toLowerCase(Locale.ROOT));
  }

  public static <A> Route<NoParameters, A> simpleGet(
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

  /** Starts the definition of a route whose path starts with {@code /v1/}. */
  public static Builder v1(String method, String path, String operationId, String summary) {
    return new Builder(method, path, operationId, summary, List.of(200));
  }

  /** A route under {@code /v1} that has no handler yet. */
  public record Builder(
      String method, String path, String operationId, String summary, List<Integer> statuses) {
    /**
     * Sets the status codes of a successful response. The first is the default, and a handler
     * selects another with {@link ApiCall#setStatus}.
     */
    public Builder withStatuses(Integer... codes) {
      return new Builder(method, path, operationId, summary, List.of(codes));
    }

    /** Creates a route that reads keys or documents, whatever its method. */
    public <Q, A> Route<Q, A> read(Class<Q> request, Class<A> response, CallHandler<Q, A> handler) {
      return build(Rule.AUTHENTICATED, Kind.READ, false, request, response, handler);
    }

    /** Creates a route that writes keys or documents with exactly one operation. */
    public <Q, A> Route<Q, A> write(
        Class<Q> request, Class<A> response, CallHandler<Q, A> handler) {
      return build(Rule.AUTHENTICATED, Kind.WRITE, true, request, response, handler);
    }

    /** Creates any other route. It counts as mutating unless its method is GET. */
    public <Q, A> Route<Q, A> other(
        Rule rule, Class<Q> request, Class<A> response, CallHandler<Q, A> handler) {
      return build(rule, Kind.OTHER, !method.equals("GET"), request, response, handler);
    }

    private <Q, A> Route<Q, A> build(
        Rule rule,
        Kind kind,
        boolean mutating,
        Class<Q> request,
        Class<A> response,
        CallHandler<Q, A> handler) {
      return new Route<>(
          rule,
          method,
          path,
          operationId,
          summary,
          kind,
          mutating,
          Set.of(),
          statuses,
          request,
          response,
          handler);
    }
  }

  /**
   * Returns a copy of this route whose small requests are handled on the selector thread that reads
   * them. That thread serves many connections, so the handler must never wait for a lock, the disk
   * or the network, and its work must be proportional to the size of the request.
   */
  public Route<Q, A> asNonBlocking() {
    return with(Trait.NON_BLOCKING);
  }

  public Route<Q, A> with(Trait... added) {
    return new Route<>(
        rule,
        method,
        path,
        operationId,
        summary,
        kind,
        mutating,
        Sets.union(traits, Set.of(added)).immutableCopy(),
        statuses,
        requestType,
        responseType,
        handler);
  }

  /**
   * Returns the routes, and a variant of each one whose path ends in {@code suffix}. The variant's
   * path ends in {@code replacement} instead, and its name parameter is in the query string, which
   * proxies do not normalize. If the route has a body, that parameter needs {@link InQuery}.
   */
  public static List<Route<?, ?>> withQueryVariants(
      String suffix, String replacement, Route<?, ?>... routes) {
    Stream<Route<?, ?>> variants =
        Stream.of(routes)
            .filter(route -> route.path.endsWith(suffix))
            .map(route -> route.queryVariant(route.path.replace(suffix, replacement)));
    return Stream.concat(Stream.of(routes), variants).toList();
  }

  private Route<Q, A> queryVariant(String variantPath) {
    String parameter = path.substring(path.lastIndexOf('{') + 1, path.length() - 1);
    return new Route<>(
        rule,
        method,
        variantPath,
        operationId + "ByQuery",
        "%s; the %s is in the query string, which proxies do not normalize"
            .formatted(summary, parameter),
        kind,
        mutating,
        traits,
        statuses,
        requestType,
        responseType,
        handler);
  }

  public CallType callType() {
    CallType.Kind callKind = CallType.Kind.UNARY;
    if (rule == Rule.PUBLIC || (isParameterless() && !mutating)) {
      callKind = CallType.Kind.PROBE;
    } else if (EventSource.class.isAssignableFrom(responseType)) {
      callKind = CallType.Kind.WATCH;
    } else if (traits.contains(Trait.WAITING)) {
      callKind = CallType.Kind.WAITING;
    }
    Priority priority = traits.contains(Trait.URGENT) ? Priority.URGENT : Priority.NORMAL;
    return new CallType(method + " " + path, rule, callKind, priority);
  }

  /** Returns the path, prefixed with the method unless the method is GET. */
  public String name() {
    return method.equals("GET") ? path : method + " " + path;
  }

  /** Returns whether this route is outside {@code /v1} and ignores the query string and body. */
  public boolean isParameterless() {
    return requestType == NoParameters.class && kind == Kind.UNVERSIONED;
  }

  /**
   * Returns the components of the request record that come from one part of the request. A path
   * parameter has no base64 alternative, so that component is left out.
   */
  public List<RecordComponent> components(Location location) {
    return ApiJson.components(requestType).stream()
        .filter(component -> locationOf(component) == location)
        .filter(component ->
            location != Location.QUERY
                || !path.contains("{" + ApiJson.name(component).replace("_base64", "") + "}"))
        .toList();
  }

  /**
   * Returns where a component of the request record comes from. Components that are named in the
   * path come from the path. The others come from the JSON body of a POST, PUT or PATCH request
   * unless they are marked {@link InQuery}, and otherwise from the query string.
   */
  public Location locationOf(RecordComponent component) {
    if (path.contains("{" + ApiJson.name(component) + "}")) {
      return Location.PATH;
    }
    return method.equals("GET")
            || method.equals("DELETE")
            || component.isAnnotationPresent(InQuery.class)
        ? Location.QUERY
        : Location.BODY;
  }
}
