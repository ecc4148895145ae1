package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.KIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static io.quorate.server.config.SettingTypes.oneOf;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The settings of TLS, access control and the audit log. */
public final class SecuritySettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Optional<Path>> TLS_CERT =
      GROUP.constant(
          "tls.cert_path",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The PEM file with this node's certificate, followed by any intermediate certificates."
              + " Setting it turns on TLS for all ports.");

  public static final Setting<Optional<Path>> TLS_KEY =
      GROUP.constant(
          "tls.key_path",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The PEM file with the certificate's unencrypted private key, in PKCS#1, SEC1 or PKCS#8"
              + " format.");

  public static final Setting<Optional<Path>> TLS_CA =
      GROUP.constant(
          "tls.ca_path",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The PEM file with the trusted CA certificates. If empty, the last certificate in"
              + " tls.cert_path is trusted.");

  public static final Setting<Optional<Path>> TLS_PEER_CERT =
      GROUP.declare(
          "tls.peer_cert_path",
          SettingTypes.OPTIONAL_PATH,
          SettingDefault.Derived.sameAs(TLS_CERT),
          "The certificate with which this node authenticates itself to other nodes.");

  public static final Setting<Optional<Path>> TLS_PEER_KEY =
      GROUP.declare(
          "tls.peer_key_path",
          SettingTypes.OPTIONAL_PATH,
          SettingDefault.Derived.sameAs(TLS_KEY),
          "The private key of the peer certificate.");

  public static final Setting<Optional<Path>> TLS_PEER_CA =
      GROUP.declare(
          "tls.peer_ca_path",
          SettingTypes.OPTIONAL_PATH,
          SettingDefault.Derived.sameAs(TLS_CA),
          "The CA certificates that issue peer certificates.");

  public static final Setting<List<String>> TLS_NODE_NAMES =
      GROUP.constant(
          "tls.node_names",
          SettingTypes.CERTIFICATE_NAMES,
          List.of(),
          "The common names of the nodes' certificates, if those do not have OU=quorate-node. A"
              + " certificate without a common name is listed by its first host. If empty, the"
              + " names in members are used.");

  public static final Setting<TlsMode> TLS_MODE =
      GROUP.declare(
          "tls.mode",
          oneOf(TlsMode.class),
          new SettingDefault.Derived<>(
              List.of(TLS_CERT),
              TLS_CERT.name(),
              settings -> settings.get(TLS_CERT).isPresent() ? TlsMode.REQUIRE : TlsMode.DISABLED),
          "Which connections use TLS. The default is require if a certificate is set. The"
              + " transitional modes accept both TLS and plaintext; a node connects to its peers"
              + " with plaintext in allow mode, and with TLS in prefer mode.");

  public static final Setting<Boolean> TLS_CLIENT_CERT_AUTH =
      GROUP.constant(
          "tls.client_cert_auth",
          SettingTypes.BOOLEAN,
          false,
          "Whether the gRPC, HTTP and etcd ports refuse every connection without a trusted client"
              + " certificate, including those of health probes and of clients with a token."
              + " Requires tls.mode: require.");

  public static final Setting<Duration> TLS_RELOAD_INTERVAL =
      GROUP.constant(
          "tls.reload_interval",
          duration(ofMillis(100), ofHours(24)),
          ofSeconds(5),
          "The interval at which the certificate, key and CA files are checked for changes.");

  public static final Setting<Boolean> AUTH_REQUIRED =
      GROUP.constant(
          "auth.required",
          SettingTypes.BOOLEAN,
          false,
          "Whether this node enforces access control from its first start. As the leader, it also"
              + " enables it for the cluster and its mirrors. Requires tls.mode: require.");

  public static final Setting<Integer> AUTH_REQUESTS_PER_SECOND =
      GROUP.constant(
          "auth.requests_per_second",
          integer(0, 100_000_000),
          0,
          "The request rate that this node allows each user who has no limit of their own. 0 means"
              + " no limit.");

  public static final Setting<Integer> AUTH_MAX_STREAMS =
      GROUP.constant(
          "auth.max_streams",
          integer(0, 1_000_000),
          0,
          "The number of concurrent streams, calls and HTTP requests that this node allows each"
              + " user who has no limit of their own. The user may have as many watches in"
              + " addition, and waits for locks do not count. 0 means no limit.");

  public static final Setting<Path> AUDIT_PATH =
      GROUP.declare(
          "audit.path",
          SettingTypes.PATH,
          new SettingDefault.Derived<>(
              List.of(NodeSettings.DATA_DIR),
              NodeSettings.DATA_DIR.name(),
              settings -> settings.get(NodeSettings.DATA_DIR).resolve("audit.log")),
          "The file to which administrative actions and denied requests are appended as JSON"
              + " lines.");

  public static final Setting<Long> AUDIT_MAX_BYTES =
      GROUP.constant(
          "audit.max_bytes",
          bytes(64 * KIB, 64 * GIB),
          16 * MIB,
          "The size at which the audit log is rotated. The four most recent rotated files are"
              + " kept.");

  private SecuritySettings() {}
}
