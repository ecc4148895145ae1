package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Defines the settings of TLS and access control. {@link SettingCatalog} includes them during its
 * initialization, so this class must not refer to the catalog's settings.
 */
final class SecuritySettings {
  private static final List<Setting<?>> DECLARED = new ArrayList<>();

  static final Setting<Optional<Path>> TLS_CERT =
      constant(
          "tls.cert_path",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The PEM file with this node's certificate, followed by any intermediate certificates."
              + " Setting it turns on TLS for all ports.");
  static final Setting<Optional<Path>> TLS_KEY =
      constant(
          "tls.key_path",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The PEM file with the certificate's unencrypted private key, in PKCS#1, SEC1 or PKCS#8"
              + " format.");
  static final Setting<Optional<Path>> TLS_CA =
      constant(
          "tls.ca_path",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The PEM file with the trusted CA certificates. If empty, the last certificate in"
              + " tls.cert_path is trusted.");
  static final Setting<Optional<Path>> TLS_PEER_CERT =
      declare(
          "tls.peer_cert_path",
          SettingTypes.OPTIONAL_PATH,
          SettingDefault.Derived.sameAs(TLS_CERT),
          "The certificate with which this node authenticates itself to other nodes.");
  static final Setting<Optional<Path>> TLS_PEER_KEY =
      declare(
          "tls.peer_key_path",
          SettingTypes.OPTIONAL_PATH,
          SettingDefault.Derived.sameAs(TLS_KEY),
          "The private key of the peer certificate.");
  static final Setting<Optional<Path>> TLS_PEER_CA =
      declare(
          "tls.peer_ca_path",
          SettingTypes.OPTIONAL_PATH,
          SettingDefault.Derived.sameAs(TLS_CA),
          "The CA certificates that issue peer certificates.");
  static final Setting<TlsMode> TLS_MODE =
      declare(
          "tls.mode",
          SettingTypes.oneOf(TlsMode.class),
          new SettingDefault.Derived<>(
              List.of(TLS_CERT),
              TLS_CERT.name(),
              settings -> settings.get(TLS_CERT).isPresent() ? TlsMode.REQUIRE : TlsMode.DISABLED),
          "Which connections use TLS. The default is require if a certificate is set. The"
              + " transitional modes accept both TLS and plaintext; a node connects to its peers"
              + " with plaintext in allow mode, and with TLS in prefer mode.");
  static final Setting<Duration> TLS_RELOAD_INTERVAL =
      constant(
          "tls.reload_interval",
          duration(Duration.ofMillis(100), Duration.ofHours(24)),
          Duration.ofSeconds(5),
          "The interval at which the certificate, key and CA files are checked for changes.");
  static final Setting<Boolean> AUTH_REQUIRED =
      constant(
          "auth.required",
          SettingTypes.BOOLEAN,
          false,
          "Whether this node enforces access control from its first start. As the leader, it also"
              + " enables it for the cluster and its mirrors. Requires tls.mode: require.");
  static final Setting<Integer> AUTH_REQUESTS_PER_SECOND =
      constant(
          "auth.requests_per_second",
          integer(0, 100_000_000),
          0,
          "The request rate that this node allows each user who has no limit of their own. 0 means"
              + " no limit.");
  static final Setting<Integer> AUTH_MAX_STREAMS =
      constant(
          "auth.max_streams",
          integer(0, 1_000_000),
          0,
          "The number of concurrent streams, calls and HTTP requests that this node allows each"
              + " user who has no limit of their own. The user may have as many watches in"
              + " addition, and waits for locks do not count. 0 means no limit.");

  static final List<Setting<?>> ALL = List.copyOf(DECLARED);

  private SecuritySettings() {}

  private static <T> Setting<T> declare(
      String name, SettingType<T> type, SettingDefault<T> defaultValue, String description) {
    Setting<T> key = new Setting<>(name, type, defaultValue, description);
    DECLARED.add(key);
    return key;
  }

  private static <T> Setting<T> constant(
      String name, SettingType<T> type, T value, String description) {
    return declare(name, type, new SettingDefault.Constant<>(value), description);
  }
}
