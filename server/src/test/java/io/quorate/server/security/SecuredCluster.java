package io.quorate.server.security;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.quorate.server.TestPorts;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.node.Node;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** Runs members with TLS and {@code auth.required} in this JVM. */
final class SecuredCluster implements AutoCloseable {
  private final Instant expires = Instant.now().plus(Duration.ofDays(365));

  /** A running node. */
  record Member(Node node, NodeConfig config) {
    String name() {
      return config.nodeName();
    }

    /** Returns the complete records that the node has written to its audit log so far. */
    List<JsonNode> audit() throws IOException {
      Path file = config.get(SecuritySettings.AUDIT_PATH);
      String text = Files.exists(file) ? Files.readString(file) : "";
      return new ObjectMapper()
          .readerFor(JsonNode.class)
          .<JsonNode>readValues(text.substring(0, text.lastIndexOf('\n') + 1))
          .readAll();
    }
  }

  final List<Member> members = new ArrayList<>();
  private final Map<String, Map<String, String>> settingsByName = new HashMap<>();

  private final CertificateAuthority ca = CertificateAuthority.create("test", expires);
  private final CloseableStack resources = new CloseableStack();

  static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofSeconds(30))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }

  /** Starts two voters. */
  void start(Path directory) throws Exception {
    start(directory, Map.of());
  }

  void start(Path directory, Map<String, String> extraSettings) throws Exception {
    start(directory, List.of(extraSettings, extraSettings));
  }

  /** Starts one member for each map of additional settings. They are named n1, n2 and so on. */
  void start(Path directory, List<Map<String, String>> additions) throws Exception {
    Path caFile = Files.writeString(directory.resolve("ca.pem"), Pem.encode(ca.root().chain()));
    List<String> ports =
        IntStream.range(0, 3 * additions.size())
            .mapToObj(_ -> Integer.toString(TestPorts.next()))
            .toList();
    String addresses =
        IntStream.range(0, additions.size())
            .filter(i -> !additions.get(i).containsKey("node.role"))
            .mapToObj(i -> "n%d=127.0.0.1:%s".formatted(i + 1, ports.get(3 * i)))
            .collect(Collectors.joining(","));
    for (int i = 0; i < additions.size(); i++) {
      String name = "n" + (i + 1);
      Path cert = directory.resolve(name + ".pem");
      Path key = directory.resolve(name + "-key.pem");
      nodeCertificate(name).write(cert, key);
      Map<String, String> settings = new HashMap<>(additions.get(i));
      settings.put("node.name", name);
      settings.put("node.data_dir", directory.resolve(name).toString());
      if ("replica".equals(settings.get("replication.role"))) {
        settings.put("replication.primary_address", "127.0.0.1:" + ports.getFirst());
      } else if (!settings.containsKey("replication.role")) {
        settings.put("members", addresses);
      }
      settings.put("listen.grpc_port", ports.get(3 * i));
      settings.put("listen.raft_port", ports.get(3 * i + 1));
      settings.put("listen.http_port", ports.get(3 * i + 2));
      settings.put("preset", "ci");
      settings.put("disk.ballast_bytes", "0");
      settings.put("election.warm_up", "false");
      settings.put("membership.bootstrap_delay", "0s");
      settings.put("tls.cert_path", cert.toString());
      settings.put("tls.key_path", key.toString());
      settings.put("tls.ca_path", caFile.toString());
      settings.put("auth.required", "true");
      settingsByName.put(name, settings);
      members.add(create(settings));
    }
    try (var starters = Executors.newCachedThreadPool()) {
      List<Callable<Member>> starts = new ArrayList<>();
      for (Member member : members) {
        starts.add(
            () -> {
              member.node.start();
              return member;
            });
      }
      for (Future<Member> started : starters.invokeAll(starts)) {
        started.get();
      }
    }
    awaitWritable();
  }

  private Member create(Map<String, String> settings) throws IOException {
    NodeConfig config = NodeConfig.load(null, Map.of(), settings);
    return new Member(resources.add(new Node(config)), config);
  }

  /** Stops a member if it is running, and starts it again with further settings. */
  Member restart(Member member, Map<String, String> additions) throws Exception {
    member.node.close();
    Map<String, String> settings =
        new HashMap<>(Objects.requireNonNull(settingsByName.get(member.name())));
    settings.putAll(additions);
    Member restarted = create(settings);
    members.set(members.indexOf(member), restarted);
    restarted.node.start();
    return restarted;
  }

  void awaitWritable() {
    soon()
        .until(
            () ->
                members.stream()
                        .allMatch(
                            m ->
                                m.node.notReadyReason().isEmpty()
                                    && (m.node.status().getVoter()
                                        || m.node.status().hasReplication()))
                    && members.stream().filter(SecuredCluster::isLeader).count() == 1);
  }

  private static boolean isLeader(Member member) {
    return member.node.status().getRole().equals("leader");
  }

  Member leader() {
    return members.stream().filter(SecuredCluster::isLeader).findFirst().orElseThrow();
  }

  Member follower() {
    return members.stream().filter(member -> !isLeader(member)).findFirst().orElseThrow();
  }

  CertifiedKey nodeCertificate(String name) {
    return ca.issueNode(name, List.of("127.0.0.1"), expires);
  }

  CertifiedKey mirrorCertificate(String name) {
    return ca.issueMirror(name, List.of("127.0.0.1"), expires);
  }

  CertifiedKey clientCertificate(String user) {
    return ca.issueClient(user, expires);
  }

  /** Connects to a member, with a client certificate unless it is null. */
  TestClient connect(Member member, @Nullable CertifiedKey certificate)
      throws GeneralSecurityException {
    KeyManager[] keys =
        certificate == null ? new KeyManager[0] : new KeyManager[] {certificate.keyManager()};
    TrustManager trust = ca.anchors().trustManager();
    var tls = TlsChannelCredentials.newBuilder().trustManager(trust);
    if (certificate != null) {
      tls.keyManager(keys);
    }
    ManagedChannel channel =
        Grpc.newChannelBuilder(member.config.grpcAddress(), tls.build()).build();
    resources.add(channel::shutdownNow);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys, new TrustManager[] {trust}, null);
    HttpClient http =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(context).build();
    resources.add(http::shutdownNow);
    return new TestClient(member, channel, http, null);
  }

  @Override
  public void close() {
    resources.close();
  }
}
