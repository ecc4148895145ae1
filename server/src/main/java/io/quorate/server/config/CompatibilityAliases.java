package io.quorate.server.config;

import static java.util.Map.entry;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Translates the setting names of other products (Needle, Nexus, Synap and Vectorizer) to Quorate's
 * keys, so that examples from their replication guides work unchanged. An alias is accepted
 * wherever a key is: in the file, after {@code --set}, and as an uppercase environment variable
 * with the {@code QUORATE_} prefix.
 */
final class CompatibilityAliases {
  /** An alternative name for one or more settings. */
  private interface Alias {
    /**
     * Returns the values by Quorate key.
     *
     * @throws IllegalArgumentException with the expected format, if the value is invalid
     */
    Map<String, String> translate(String text);
  }

  private static final Alias LISTEN_ADDRESS = CompatibilityAliases::listenAddress;
  private static final Alias PRIMARY_ADDRESS = aliasOf("replication.primary_address");
  private static final Alias HEARTBEAT_MS = number("replication.heartbeat_interval", "ms");
  private static final Alias ALWAYS_DURABLE =
      alwaysEnabled("every write is synced to disk before it is acknowledged");

  private static final Map<String, Alias> ALL =
      Map.<String, Alias>ofEntries(
          entry("server.host", aliasOf("listen.host")),
          entry("server.port", aliasOf("listen.http_port")),
          entry("replication.enabled", alwaysEnabled("a node always accepts replicas that join")),
          entry("replication.role", CompatibilityAliases::role),
          entry("replication.bind_addr", LISTEN_ADDRESS),
          entry("replication.bind_address", LISTEN_ADDRESS),
          entry("replication.replica_listen_address", LISTEN_ADDRESS),
          entry("replication.master_addr", PRIMARY_ADDRESS),
          entry("replication.master_address", PRIMARY_ADDRESS),
          entry("replication.heartbeat_ms", HEARTBEAT_MS),
          entry("replication.heartbeat_interval_ms", HEARTBEAT_MS),
          entry(
              "replication.heartbeat_interval_secs", number("replication.heartbeat_interval", "s")),
          entry("replication.sync_interval_ms", number("replication.sync_interval", "ms")),
          entry("replication.max_lag_ms", number("replication.max_lag", "ms")),
          entry("replication.replica_timeout_secs", number("replication.replica_timeout", "s")),
          entry("replication.auto_reconnect", alwaysEnabled("nodes reconnect automatically")),
          entry("replication.reconnect_delay_ms", number("replication.reconnect_delay", "ms")),
          entry("replication.reconnect_interval_secs", number("replication.reconnect_delay", "s")),
          entry("replication.tls.enabled", CompatibilityAliases::tlsMode),
          entry("replication.tls.cert_path", aliasOf("tls.cert_path")),
          entry("replication.tls.key_path", aliasOf("tls.key_path")),
          entry("replication.tls.ca_path", aliasOf("tls.ca_path")),
          entry("persistence.enabled", ALWAYS_DURABLE),
          entry("persistence.wal.enabled", ALWAYS_DURABLE),
          entry("persistence.snapshot.enabled", ALWAYS_DURABLE));

  /**
   * Maps the fields of {@code POST /replication/configure} to setting names. Each field is also
   * accepted as an uppercase environment variable with the prefix {@code REPLICATION_} instead of
   * {@code QUORATE_}.
   */
  static final Map<String, String> FIELDS =
      Map.of(
          "role", "replication.role",
          "bind_address", "replication.bind_address",
          "master_address", "replication.master_address",
          "heartbeat_interval", "replication.heartbeat_interval_secs",
          "log_size", "replication.log_size",
          "reconnect_interval", "replication.reconnect_interval_secs");

  private CompatibilityAliases() {}

  static Collection<String> names() {
    return ALL.keySet();
  }

  /**
   * Translates the aliases in one configuration source to Quorate keys, and returns the values by
   * key. Reports a problem if two names set the same key, unless both are aliases with the same
   * value.
   */
  static Map<String, RawSettingValue> resolve(
      Collection<RawSettingValue> source, List<String> problems) {
    Map<String, RawSettingValue> byKey = new LinkedHashMap<>();
    for (RawSettingValue given : source) {
      translated(given, problems)
          .forEach((key, text) -> {
            RawSettingValue value = new RawSettingValue(given.name(), text, given.source());
            RawSettingValue other = byKey.putIfAbsent(key, value);
            if (other != null && !agree(key, value, other)) {
              problems.add(
                  "%s (%s) and %s (%s) both set %s: keep one of them"
                      .formatted(other.name(), other.source(), value.name(), value.source(), key));
            }
          });
    }
    return byKey;
  }

  private static Map<String, String> translated(RawSettingValue given, List<String> problems) {
    Alias alias = ALL.get(given.name());
    if (alias == null) {
      return Map.of(given.name(), given.text());
    }
    try {
      return alias.translate(given.text().strip());
    } catch (IllegalArgumentException e) {
      problems.add(
          "%s: %s; found \"%s\" (%s)"
              .formatted(given.name(), e.getMessage(), given.text(), given.source()));
      return Map.of();
    }
  }

  private static boolean agree(String key, RawSettingValue one, RawSettingValue other) {
    return one.text().equals(other.text()) && !one.name().equals(key) && !other.name().equals(key);
  }

  private static Alias aliasOf(String key) {
    return text -> Map.of(key, text);
  }

  private static Alias number(String key, String unit) {
    return text -> {
      if (!text.matches("\\d{1,15}")) {
        throw new IllegalArgumentException("expected an integer in the unit " + unit);
      }
      return Map.of(key, text + unit);
    };
  }

  private static Alias alwaysEnabled(String reason) {
    return text -> {
      if (!text.equals("true")) {
        throw new IllegalArgumentException("cannot be disabled: " + reason + ". Remove it");
      }
      return Map.of();
    };
  }

  private static Map<String, String> role(String text) {
    return Map.of("replication.role", text.equals("master") ? "primary" : text);
  }

  private static Map<String, String> tlsMode(String enabled) {
    return Map.of("tls.mode", SettingTypes.BOOLEAN.parse().apply(enabled) ? "require" : "disabled");
  }

  private static Map<String, String> listenAddress(String text) {
    try {
      Address address = Address.parse(text);
      return Map.of(
          "listen.host", address.host(), "listen.base_port", Integer.toString(address.port()));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("expected host:port, such as 127.0.0.1:7400", e);
    }
  }
}
