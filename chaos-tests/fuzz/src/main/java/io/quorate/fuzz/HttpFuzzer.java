package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.util.JsonFormat;
import io.quorate.fuzz.HttpConnection.Request;
import io.quorate.fuzz.HttpRequestGenerator.Operation;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.Setting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Fuzzes the paths, headers and bodies of HTTP requests to a {@link FuzzedNode}. No request may
 * fail with an internal error or succeed for a caller without the required privileges. The framing
 * of requests is always valid, because the subject is Quorate's code and not the HTTP parser.
 *
 * <p>The first byte of an input selects the {@link Role}, and the second the method. They are
 * followed by the path, the header lines, an empty line and the body. In a header, {@code $TOKEN}
 * stands for the restricted user's token and {@code $ID} for that token's public part. An input
 * without an empty line is instead the random seed for {@link HttpRequestGenerator}, and its second
 * byte selects the operation.
 */
@SuppressWarnings("NullAway.Init") // fuzzerInitialize sets the fields.
public final class HttpFuzzer {
  private static final int HEADER_BYTES = 2;
  private static final int TOKEN_SECRET_LENGTH = 43;
  private static final List<String> METHODS =
      List.of("GET", "POST", "DELETE", "PUT", "PATCH", "HEAD", "OPTIONS");
  private static final Pattern PUBLIC_PATHS =
      Pattern.compile(
          "/(livez|readyz|health|writable|leader|primary|replica|version)/?|/console(/.*)?|/(livez|readyz)/.*"
              + "|/v3(alpha|beta)?/cluster/member/list");

  /** The requests for etcd's port. Paths that both ports have go there if they have a query. */
  private static final Pattern ETCD_TARGETS =
      Pattern.compile("/(v3|version|(livez|readyz|health|metrics)[/?])");

  private static final Pattern HEADER =
      Pattern.compile("(?i)(?!content-length|transfer-encoding|expect|upgrade)[a-z-]+:\\P{Cntrl}*");
  private static final Pattern INTERNAL_ERROR_EVENT =
      Pattern.compile("\nevent: error\ndata: .*\"code\":\"INTERNAL\"|\"(grpc_)?code\":13\\b");

  /**
   * The operations that would disable the node or make it call a host. Only other roles call them.
   */
  private static final Set<String> DESTRUCTIVE =
      Set.of("addNode", "startResync", "stageBackup", "restoreCluster", "recoverCluster");

  /**
   * Valid requests that the generator produces rarely or never. {@code NAME} selects the restricted
   * user's data or the secret data.
   */
  private static final String SEEDS =
      """
      GET /
      GET /console
      GET /console/vendor/htm.js
      GET /version
      GET /metrics?
      GET /health?serializable=true&exclude=NOSPACE
      GET /readyz/linearizable_read?verbose
      OPTIONS /readyz
      HEAD /v1/watch?key=NAME/a
      GET /v1/watch?prefix=NAME&snapshot=true
      GET /v1/watch?collection=NAME&snapshot=true
      GET /v1/keys?prefix=NAME&limit=1&snapshot=true
      PUT /v1/keys/NAME/b {"value":"v","ttl_ms":5000,"return_previous":true}
      PUT /v1/locks/NAME {"lease_id":"7","value":"v","wait_ms":10}
      POST /v1/transactions {"compares":[{"key":"NAME/a","relation":">","revision":"0"}],"then":[{"get":{"key":"NAME/a"}},{"update_documents":{"collection":"NAME","ids":["a"],"set":{"o.p":1}}}]}
      POST /v1/transactions {"compares":[{"prefix":"NAME/","exists":true}],"then":[{"transaction":{"then":[{"get_range":{"start":"NAME/","end":"NAME0","limit":1}}]}}]}
      GET /v1/keys?prefix=NAME&limit=1&at_revision=9
      GET /v1/watch?prefix=NAME&start_revision=9&previous=true
      POST /v1/collections/NAME/search {"vector":[1,0],"text":"word","filter":{"n":1},"candidates":5,"offset":1,"min_score":0.01,"explain":true}
      PATCH /v1/collections/NAME {"candidates":20,"quantization":"off"}
      GET /kv/get/NAME/a?consistency=eventual
      GET /kv/get/NAME%2Fa
      POST /kv/set {"key":"NAME/b","value":"v","ttl":5,"concern":"majority"}
      POST /kv/set {"key":"NAME/b","value":"AAE=","encoding":"base64"}
      DELETE /kv/del/NAME/b?concern=all
      PUT /v1/collections/app2 {"dimension":2,"metric":"dot","indexes":["n"],"text_fields":["t"]}
      GET /v1/collections/NAME/documents/a?vectors=true
      POST /v1/collections/NAME/documents {"documents":[{"id":"b","vector":[0,1e0],"metadata":{"n":[2.5,true],"t":"\\u00e9"}}]}
      PATCH /v1/collections/NAME/documents/a {"set":{"o":{"p":1}},"unset":["q"]}
      POST /v1/collections/NAME/delete {"ids":["b"],"filter":{"n":{"$in":[1,2]}}}
      POST /v1/collections/NAME/query {"filter":{"$or":[{"n":{"$gte":1}}]},"order_by":"n","limit":1}
      POST /v1/collections/NAME/query {"page":"AAAA","descending":true}
      """;

  /**
   * The headers that the node reads, joined with | if they belong together. Each line is added to
   * every request in {@link #HEADER_SEEDS}.
   */
  private static final String HEADERS =
      """
      Authorization: Bearer $TOKEN
      Authorization: Bearer $IDAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA
      Authorization: Basic dTpw
      Authorization: $TOKEN
      Grpc-Metadata-Token: $TOKEN|Grpc-Metadata-Hasleader: true
      Idempotency-Key: a
      If-Match: "1"
      If-None-Match: W/"a"
      Accept-Encoding: br, gzip;q=0.5
      Last-Event-ID: AQ
      Origin: https://127.0.0.1
      Sec-Fetch-Site: cross-site
      traceparent: 00-11111111111111111111111111111111-2222222222222222-01|tracestate: a=b
      """;

  private static final String HEADER_SEEDS =
      """
      GET /console/
      GET /v1/watch?key=app/a
      PUT /v1/keys/app/a {"value":"v"}
      POST /v3beta/kv/range {"key":"YXBwL2E="}
      """;

  private static final Set<String> NEVER_SUCCEEDED = new TreeSet<>();

  private static FuzzedNode node;
  private static List<HttpConnection> connections;
  private static List<HttpConnection> etcdConnections;
  private static HttpRequestGenerator generator;
  private static String token;

  private HttpFuzzer() {}

  public static void fuzzerInitialize() throws Exception {
    node = new FuzzedNode();
    token = node.createToken(Role.RESTRICTED);
    connections = connect(NetworkSettings.HTTP_PORT);
    etcdConnections = connect(NetworkSettings.ETCD_PORT);
    generator = new HttpRequestGenerator(node.openApiDocument());
    var operations = generator.operations();
    operations.forEach(operation -> NEVER_SUCCEEDED.add(operation.id()));
    if (!NEVER_SUCCEEDED.containsAll(DESTRUCTIVE)) {
      throw new IllegalStateException("an operation in " + DESTRUCTIVE + " no longer exists");
    }
    for (var role : Role.values()) {
      for (var i = 0; i < operations.size(); i++) {
        Workspace.addSeed(new byte[0], role.selector(), i);
        if (role == Role.ADMIN) addSeed(role, generator.generate(operations.get(i), i));
      }
    }
    addGatewaySeeds();
    for (var role : List.of(Role.RESTRICTED, Role.ADMIN)) {
      for (var name : List.of("app", "secret")) {
        for (var line : SEEDS.replace("NAME", name).lines().toList()) addSeed(role, line, "");
      }
    }
    for (var role : List.of(Role.ANONYMOUS, Role.RESTRICTED)) {
      for (var line : HEADER_SEEDS.lines().toList()) {
        for (var header : HEADERS.lines().toList())
          addSeed(role, line, header.replace('|', '\n') + "\n");
      }
    }
  }

  private static List<HttpConnection> connect(Setting<Integer> port) {
    return Stream.of(Role.values()).map(role -> new HttpConnection(node, role, port)).toList();
  }

  private static void addGatewaySeeds() throws IOException {
    var printer =
        JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
    for (var seeds : EtcdSeeds.ALL) {
      NEVER_SUCCEEDED.add(seeds.path());
      var bodies = new ArrayList<String>();
      for (var text : seeds.requests())
        bodies.add(printer.print(GrpcFuzzer.parseText(seeds.method(), text)));
      // The body of a stream may have several requests.
      if (!seeds.method().getType().clientSendsOneMessage()) bodies.add(String.join("\n", bodies));
      for (var role : Role.values()) {
        for (var body : bodies) addSeed(role, new Request("POST", seeds.path(), "", body));
      }
    }
  }

  private static void addSeed(Role role, String line, String headers) throws IOException {
    var parts = (line + " ").split(" ", 3);
    addSeed(
        role,
        new Request(
            parts[0], parts[1], headers + "Content-Type: application/json\n", parts[2].strip()));
  }

  private static void addSeed(Role role, Request request) throws IOException {
    var payload = String.join("\n", request.target(), request.headers(), request.body());
    Workspace.addSeed(
        payload.getBytes(ISO_8859_1), role.selector(), METHODS.indexOf(request.method()));
  }

  public static void fuzzerTearDown() {
    node.printSummary(NEVER_SUCCEEDED);
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    if (input.length < HEADER_BYTES || node.containsCanary(input)) return;
    var role = Role.of(input[0]);
    var request = toRequest(input);
    var operations = generator.operations().stream().filter(o -> o.matches(request)).toList();
    if ((role == Role.ADMIN && operations.stream().anyMatch(o -> DESTRUCTIVE.contains(o.id())))
        || FuzzedNode.isReserved(role, request.target() + request.body())
        // The page token from an administrator's response may contain a secret key.
        || node.containsCanary(request.toString().getBytes(ISO_8859_1))) {
      return;
    }
    var port = ETCD_TARGETS.matcher(request.target()).lookingAt() ? etcdConnections : connections;
    var response = port.get(role.selector()).send(request);
    var status = response.isEmpty() ? "no response" : response.split(" ", 3)[1];
    node.check(role, status, response.getBytes(ISO_8859_1));
    generator.observe(response);
    if ((status.equals("500") && !EtcdSeeds.isLockError(response))
        || INTERNAL_ERROR_EVENT.matcher(response).find()) {
      throw new AssertionError(request + " had an internal error: " + response);
    }
    if (!status.startsWith("2")) return;
    operations.forEach(operation -> NEVER_SUCCEEDED.remove(operation.id()));
    NEVER_SUCCEEDED.remove(request.path());
    if (!maySucceed(role, request, operations)) {
      throw new AssertionError(request + " succeeded for " + role);
    }
  }

  private static Request toRequest(byte[] input) {
    var selector = Byte.toUnsignedInt(input[1]);
    var parts =
        new String(input, HEADER_BYTES, input.length - HEADER_BYTES, ISO_8859_1).split("\n\n", 2);
    if (parts.length < 2) {
      var operations = generator.operations();
      return generator.generate(
          operations.get(selector % operations.size()), Arrays.hashCode(input));
    }
    var lines = parts[0].split("\n", -1);
    var headers =
        Stream.of(lines)
            .skip(1)
            .filter(HEADER.asMatchPredicate())
            .map(line -> line + "\n")
            .collect(joining())
            .replace("$TOKEN", token)
            .replace("$ID", token.substring(0, token.length() - TOKEN_SECRET_LENGTH));
    var target = "/" + lines[0].replaceAll("^/|[^!-~]", "");
    return new Request(METHODS.get(selector % METHODS.size()), target, headers, parts[1]);
  }

  private static boolean maySucceed(Role role, Request request, List<Operation> operations) {
    if (role == Role.ADMIN || PUBLIC_PATHS.matcher(request.path()).matches()) return true;
    return (role == Role.RESTRICTED || request.headers().contains(token))
        && operations.stream().noneMatch(Operation::requiresClusterPermission);
  }
}
