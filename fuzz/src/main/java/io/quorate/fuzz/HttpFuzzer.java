package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.net.Socket;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.eclipse.jetty.http.HttpTester;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes the paths, Authorization headers and bodies of HTTP requests to a {@link FuzzedNode}. No
 * response may have status 500, and only the probes may succeed without credentials. The framing of
 * requests is always valid, because the subject is Quorate's code and not the HTTP parser.
 *
 * <p>The first two bytes of an input select the {@link Role} and the method. They are followed by
 * the path, the Authorization header and the body, separated by line feeds. In the header, {@code
 * $TOKEN} stands for the restricted user's token and {@code $ID} for that token's public part.
 */
@SuppressWarnings("NullAway.Init") // fuzzerInitialize sets the fields.
public final class HttpFuzzer {
  private static final int HEADER_BYTES = 2;
  private static final List<String> METHODS = List.of("GET", "POST", "DELETE", "PUT");
  private static final List<String> PROBES = List.of("/livez", "/readyz", "/writable");

  /** Valid requests. {@code NAME} selects the restricted user's data or the secret data. */
  private static final String SEEDS =
      """
      GET /
      GET /livez
      GET /status
      GET /metrics
      GET /openapi.json
      GET /replication/status
      GET /replication/stats
      GET /replication/replicas
      GET /admin/replication/status
      POST /replication/promote {"node":"n1","plan":true,"accept_loss":false}
      POST /replication/mode {"mode":"semi-sync","sync_quorum":1}
      POST /replication/configure {"role":"replica","master_address":"127.0.0.1:1","log_size":1000}
      GET /kv/get/NAME/a?consistency=eventual
      GET /kv/get/NAME%2Fa
      POST /kv/set {"key":"NAME/b","value":"v","ttl":5,"concern":"majority"}
      POST /kv/set {"key":"NAME/b","value":"AAE=","encoding":"base64"}
      DELETE /kv/del/NAME/b?concern=all
      GET /collections/list?from=NAME
      POST /collections/create {"name":"app2","dimension":2,"metric":"dot","indexes":["n"],"texts":["t"]}
      DELETE /collections/drop/app2
      GET /documents/get/a?collection=NAME&vectors=true
      POST /documents/put {"collection":"NAME","documents":[{"id":"b","vector":[0,1e0],"metadata":{"n":[2.5,true],"t":"\\u00e9"}}]}
      POST /documents/update {"collection":"NAME","id":"a","metadata":{"o":{"p":1}},"remove":["q"]}
      POST /documents/delete {"collection":"NAME","ids":["b"],"filter":{"n":{"$in":[1,2]}}}
      POST /documents/query {"collection":"NAME","filter":{"$or":[{"n":{"$gte":1}}]},"order_by":"n","limit":1}
      POST /documents/query {"collection":"NAME","page":"AAAA","descending":true}
      POST /documents/search {"collection":"NAME","vector":[1,0],"k":2,"filter":{"n":1}}
      POST /documents/search {"collection":"NAME","text":"word"}
      """;

  private static final Map<Role, Socket> CONNECTIONS = new EnumMap<>(Role.class);
  private static final Set<String> PROBE_BODIES = new HashSet<>();

  private static FuzzedNode node;
  private static String token;

  private HttpFuzzer() {}

  public static void fuzzerInitialize() throws Exception {
    node = new FuzzedNode();
    token = node.createToken(Role.RESTRICTED);
    for (var probe : PROBES) {
      HttpTester.Response response = null;
      // The first requests may time out while classes are being instrumented.
      for (var i = 0; i < 50 && response == null; i++) {
        response = send(Role.ANONYMOUS, "GET", probe, "", "");
      }
      PROBE_BODIES.add(requireNonNull(response).getContent());
    }
    for (var name : List.of("app", "secret")) {
      for (var line : SEEDS.replace("NAME", name).lines().toList()) {
        for (var role : Role.values()) addSeed(role, "", line);
        addSeed(Role.ANONYMOUS, "Bearer $TOKEN", line);
      }
    }
    addSeed(Role.ANONYMOUS, "Bearer $ID" + "A".repeat(43), "GET /kv/get/app/a");
    addSeed(Role.RESTRICTED, "Basic dTpw", "GET /kv/get/app/a");
  }

  private static void addSeed(Role role, String authorization, String line) throws IOException {
    var parts = (line + " ").split(" ", 3);
    var payload = String.join("\n", parts[1], authorization, parts[2]).getBytes(ISO_8859_1);
    Workspace.addSeed(payload, role.selector(), METHODS.indexOf(parts[0]));
  }

  public static void fuzzerTearDown() {
    node.printSummary();
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    if (input.length < HEADER_BYTES || node.containsCanary(input)) return;
    var role = Role.of(input[0]);
    var method = METHODS.get(Math.floorMod(input[1], METHODS.size()));
    var parts =
        new String(input, HEADER_BYTES, input.length - HEADER_BYTES, ISO_8859_1).split("\n", 3);
    if (parts.length < 3) return;
    var path = "/" + parts[0].replaceAll("^/|[^!-~]", "");
    var authorization =
        parts[1]
            .replaceAll("\\p{Cntrl}", "")
            .replace("$TOKEN", token)
            .replace("$ID", token.substring(0, token.length() - 43));
    var response = send(role, method, path, authorization, parts[2]);
    if (response == null) {
      node.check(role, "no response", new byte[0]);
      return;
    }
    var status = response.getStatus();
    var received =
        Bytes.concat(response.toString().getBytes(ISO_8859_1), response.getContentBytes());
    node.check(role, Integer.toString(status), received);
    if (status == 500) throw new AssertionError("internal error: " + response.getContent());
    var anonymous = role == Role.ANONYMOUS && !authorization.contains(token);
    if (anonymous && status / 100 == 2 && !PROBE_BODIES.contains(response.getContent())) {
      throw new AssertionError(method + " " + path + " succeeded without credentials");
    }
  }

  /** Returns the response, or null if the request timed out or the connection was closed. */
  private static HttpTester.@Nullable Response send(
      Role role, String method, String path, String authorization, String body) throws Exception {
    if (!CONNECTIONS.containsKey(role)) CONNECTIONS.put(role, node.connectHttp(role));
    var socket = CONNECTIONS.get(role);
    var request =
        String.join(
            "\r\n",
            method + " " + path + " HTTP/1.1",
            "Host: " + Workspace.HOST,
            "Content-Type: application/json",
            "Content-Length: " + body.length(),
            authorization.isEmpty() ? "" : "Authorization: " + authorization + "\r\n",
            body);
    HttpTester.Response response;
    try {
      socket.setSoTimeout((int) FuzzedNode.TIMEOUT.toMillis());
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      response = HttpTester.parseResponse(socket.getInputStream());
    } catch (IOException e) {
      response = null;
    }
    if (response == null || response.contains("Connection", "close")) {
      CONNECTIONS.remove(role);
      socket.close();
    }
    return response;
  }
}
