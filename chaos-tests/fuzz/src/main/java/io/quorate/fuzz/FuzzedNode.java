package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.protobuf.TextFormat;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.QuorateClient;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.Setting;
import io.quorate.server.node.Node;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.LogManager;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * An in-process node with TLS and access control, and the checks that apply after every input. The
 * node stores a canary, a random string that only the administrator and mirrors may see. Not
 * thread-safe.
 */
final class FuzzedNode {
  /** How long a target waits for a response. A valid request may wait longer, so this is no bug. */
  static final Duration TIMEOUT = Duration.ofMillis(300);

  /** How long a target reads a stream that has no end, such as a watch. */
  static final Duration STREAM_TIMEOUT = Duration.ofMillis(40);

  private static final int INPUTS_PER_HEALTH_CHECK = 100;

  /** Matches the names of the targets' own users, and URLs that the node must not call. */
  private static final Pattern RESERVED =
      Pattern.compile(Role.RESERVED_PREFIX + "|://(?!127\\.0\\.0\\.1:1/)");

  private final String canary = UUID.randomUUID().toString().replace("-", "");
  private final List<String> canarySpellings = spellings(canary);
  private final AtomicReference<@Nullable AssertionError> failure = new AtomicReference<>();
  private final Multiset<String> results = TreeMultiset.create();
  private final Map<Role, ManagedChannel> channels = new EnumMap<>(Role.class);
  private final Map<Role, ManagedChannel> etcdChannels = new EnumMap<>(Role.class);
  private final CertificateDirectory certificates = Workspace.createCertificates();
  private final NodeConfig config = Workspace.nodeConfig(certificates.nodeSettings(Workspace.NODE));
  private final Node node;
  private final QuorateClient client;

  FuzzedNode() throws IOException, InterruptedException {
    recordErrors();
    node = new Node(config);
    node.start();
    var expires = Instant.now().plus(Duration.ofDays(30));
    for (var role : Role.values()) {
      var credentials = TlsChannelCredentials.newBuilder().trustManager(certificates.ca().toFile());
      if (role != Role.ANONYMOUS) {
        var authority = certificates.authority();
        var pair =
            role == Role.MIRROR
                ? authority.issueMirror(role.user(), List.of(Workspace.HOST), expires)
                : authority.issueClient(role.user(), expires);
        certificates.write(role.user(), pair);
        credentials.keyManager(pair.keyManager());
      }
      channels.put(role, Grpc.newChannelBuilder(config.grpcAddress(), credentials.build()).build());
      etcdChannels.put(
          role, Grpc.newChannelBuilder(config.etcdAddress(), credentials.build()).build());
    }
    createUsers();
    client = connect(Role.ADMIN.user());
    checkHealth();
    while (node.notReadyReason().isPresent()) Thread.sleep(50);
  }

  /** Treats every logged error and uncaught exception as a finding, and discards other output. */
  private void recordErrors() {
    Thread.setDefaultUncaughtExceptionHandler((thread, e) -> fail(thread + " failed", e));
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getLevel() != Level.ERROR) return;
            fail(
                "the node logged an error: " + event.getFormattedMessage(),
                event.getThrowableProxy() instanceof ThrowableProxy e ? e.getThrowable() : null);
          }
        };
    appender.start();
    var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    root.addAppender(appender);
    LogManager.getLogManager().reset();
  }

  private void fail(String message, @Nullable Throwable cause) {
    failure.compareAndSet(null, new AssertionError(message, cause));
  }

  private void createUsers() {
    var grants = new ArrayList<Grant>();
    for (var permission : List.of(Permission.READ, Permission.WRITE)) {
      grants.add(Grant.keys(permission, "app"));
      grants.add(Grant.collection(permission, "app*"));
    }
    grants.add(Grant.collection(Permission.ADMIN, "app*"));
    try (var admin = connect(CertificateDirectory.ADMIN)) {
      admin.kv().put("app/a", "1"); // Waits until the node accepts writes.
      var auth = admin.admin().auth();
      var restricted = Role.RESTRICTED.user();
      auth.createRole(restricted, grants);
      auth.createUser(restricted, List.of(restricted));
      auth.createUser(Role.ADMIN.user(), List.of("admin"));
    }
  }

  private QuorateClient connect(String user) {
    return QuorateClient.builder()
        .endpoints(config.grpcAddress())
        .tls(certificates.clientOptions(user))
        .timeout(Duration.ofSeconds(20))
        .build();
  }

  ManagedChannel channel(Role role) {
    return requireNonNull(channels.get(role));
  }

  ManagedChannel etcdChannel(Role role) {
    return requireNonNull(etcdChannels.get(role));
  }

  /** Opens a TLS connection to a port that serves HTTP. */
  Socket connectHttp(Role role, Setting<Integer> port) throws Exception {
    var context = SSLContext.getInstance("TLS");
    if (role == Role.ANONYMOUS) {
      var trust = TrustAnchors.load(certificates.ca()).trustManager();
      context.init(null, new TrustManager[] {trust}, null);
    } else {
      context = certificates.sslContext(role.user());
    }
    return context.getSocketFactory().createSocket(Workspace.HOST, config.get(port));
  }

  String openApiDocument() throws Exception {
    var uri =
        URI.create(
            "https://%s:%d/openapi.json"
                .formatted(Workspace.HOST, config.get(NetworkSettings.HTTP_PORT)));
    try (var http =
        HttpClient.newBuilder().sslContext(certificates.sslContext(Role.ADMIN.user())).build()) {
      return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
    }
  }

  String groupId() {
    var cluster = ClusterGrpc.newBlockingStub(channel(Role.ADMIN));
    return cluster.status(StatusRequest.getDefaultInstance()).getGroupId();
  }

  String createToken(Role role) {
    return client.admin().auth().createToken(role.user(), canary).secret();
  }

  /**
   * Returns whether the bytes contain the canary. Targets skip such inputs, because the fuzzer can
   * learn the canary from the node's comparisons, and a response may repeat its request.
   */
  boolean containsCanary(byte[] bytes) {
    return canarySpellings.stream().anyMatch(new String(bytes, ISO_8859_1)::contains);
  }

  /** Returns a string, and a part of its Base64 encoding for each alignment within a value. */
  private static List<String> spellings(String text) {
    var all = new ArrayList<>(List.of(text));
    for (var offset = 0; offset < 3; offset++) {
      var wholeGroups = text.substring(offset, offset + (text.length() - offset) / 3 * 3);
      all.add(Base64.getEncoder().encodeToString(wholeGroups.getBytes(ISO_8859_1)));
    }
    return all;
  }

  /** Returns whether a request could change the targets' users, or make the node call a host. */
  static boolean isReserved(Role role, String request) {
    return role == Role.ADMIN && RESERVED.matcher(request).find();
  }

  /**
   * Checks the response to an input and the state of the node.
   *
   * @param status the response's status, for the summary
   */
  void check(Role role, String status, byte[] response) {
    var revealed = containsCanary(response);
    results.add(role + " " + status + (revealed ? " with the canary" : ""));
    if (revealed && !role.mayReadAllData()) fail("a response to " + role + " has the canary", null);
    node.retiredReason().ifPresent(reason -> fail("the node halted: " + reason, null));
    var finding = failure.get();
    if (finding != null) throw finding;
    if (results.size() % INPUTS_PER_HEALTH_CHECK == 0) checkHealth();
  }

  /** Checks that a regular client is served, and restores the data that inputs may have deleted. */
  private void checkHealth() {
    client.kv().put("secret/" + canary, "1");
    client.kv().put("secret/a", canary);
    client.kv().put("app/a", "1");
    client.kv().get("secret/a");
    tryWrite(Role.RESTRICTED, "lease_grant {lease_id: 7 ttl_ms: 60000}");
    tryWrite(Role.ADMIN, "lease_grant {lease_id: 8 ttl_ms: 60000}");
    tryWrite(Role.ADMIN, "put {key: 'secret/.lock' value: '%s' lease_id: 8}".formatted(canary));
    for (var collection : List.of("app", "secret")) {
      tryWrite(
          Role.ADMIN,
          "create_collection {collection {name: '%s' dimension: 2 indexes: 'n' text_fields: 't'}}"
              .formatted(collection));
      tryWrite(
          Role.ADMIN,
          """
          put_documents {collection: '%s' documents {id: 'a' vector: [1, 0] metadata {
            fields {name: 'n' value {integer: 1}} fields {name: 't' value {text: 'word %s'}}}}}
          """
              .formatted(collection, collection.equals("app") ? "" : canary));
    }
  }

  private void tryWrite(Role role, String operation) {
    try {
      var request =
          WriteRequest.newBuilder().setOperation(TextFormat.parse(operation, Operation.class));
      KvGrpc.newBlockingStub(channel(role)).write(request.build());
    } catch (StatusRuntimeException e) {
      // The lease or collection already exists, or an input has recreated it with other properties.
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Prints how often each role received each status, which shows what the run has reached. */
  void printSummary(Set<String> neverSucceeded) {
    results.forEachEntry((result, count) -> System.err.printf("%,9d %s%n", count, result));
    System.err.println("Calls that never succeeded: " + String.join(", ", neverSucceeded));
  }
}
