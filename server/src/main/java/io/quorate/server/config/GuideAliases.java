package io.quorate.server.config;

import static java.util.Map.entry;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The names that the replication guides of Nexus, Synap and Vectorizer have for our settings.
 * Nothing else knows them. Each can stand where a key can: in the file, after {@code --set} and, in
 * capitals behind {@code QUORATE_}, as a variable.
 */
final class GuideAliases {
  /**
   * Another name for something that can be set.
   *
   * @param translate the text as written → texts by our keys. Throws IllegalArgumentException that
   *     says what was expected.
   */
  private record Alias(Function<String, Map<String, String>> translate) {}

  private static final Alias LISTEN_ADDRESS = new Alias(GuideAliases::listenAddress);
  private static final Alias PRIMARY_ADDRESS = as("replication.primary_address");
  private static final Alias HEARTBEAT_MS = number("replication.heartbeat_interval", "ms");
  private static final Alias STORED =
      always("every write is synced to disk before it is acknowledged");

  private static final Map<String, Alias> ALL =
      Map.ofEntries(
          entry("server.host", as("listen.host")),
          entry("server.port", as("listen.http_port")),
          entry("replication.enabled", always("a node takes replicas as soon as they join")),
          entry("replication.role", new Alias(GuideAliases::role)),
          entry("replication.bind_addr", LISTEN_ADDRESS),
          entry("replication.bind_address", LISTEN_ADDRESS),
          entry("replication.replica_listen_address", LISTEN_ADDRESS),
          entry("replication.master_addr", PRIMARY_ADDRESS),
          entry("replication.master_address", PRIMARY_ADDRESS),
          entry("replication.heartbeat_ms", HEARTBEAT_MS),
          entry("replication.heartbeat_interval_ms", HEARTBEAT_MS),
          entry(
              "replication.heartbeat_interval_secs", number("replication.heartbeat_interval", "s")),
          entry("replication.max_lag_ms", number("replication.max_lag", "ms")),
          entry("replication.replica_timeout_secs", number("replication.replica_timeout", "s")),
          entry("replication.auto_reconnect", always("nodes reconnect by themselves")),
          entry("replication.reconnect_delay_ms", number("replication.reconnect_delay", "ms")),
          entry("replication.reconnect_interval_secs", number("replication.reconnect_delay", "s")),
          entry("persistence.enabled", STORED),
          entry("persistence.wal.enabled", STORED),
          entry("persistence.snapshot.enabled", STORED));

  /**
   * The fields of {@code POST /replication/configure}. In capitals behind {@code REPLICATION_} they
   * are variables that need no prefix of ours.
   */
  static final Map<String, String> FIELDS =
      Map.of(
          "role", "replication.role",
          "bind_address", "replication.bind_address",
          "master_address", "replication.master_address",
          "heartbeat_interval", "replication.heartbeat_interval_secs",
          "log_size", "replication.log_size",
          "reconnect_interval", "replication.reconnect_interval_secs");

  private GuideAliases() {}

  static Collection<String> names() {
    return ALL.keySet();
  }

  /**
   * What one source sets, by our keys. The same thing under two names is a problem, unless both are
   * names of guides and agree.
   */
  static Map<String, RawValue> resolve(Collection<RawValue> source, List<String> problems) {
    Map<String, RawValue> byKey = new LinkedHashMap<>();
    for (RawValue given : source) {
      translated(given, problems)
          .forEach(
              (key, text) -> {
                RawValue ours = new RawValue(given.name(), text, given.source());
                RawValue other = byKey.putIfAbsent(key, ours);
                if (other != null && !agree(key, ours, other)) {
                  problems.add(
                      "%s (%s) and %s (%s) both set %s: keep one of them"
                          .formatted(
                              other.name(), other.source(), ours.name(), ours.source(), key));
                }
              });
    }
    return byKey;
  }

  private static Map<String, String> translated(RawValue given, List<String> problems) {
    Alias alias = ALL.get(given.name());
    if (alias == null) {
      return Map.of(given.name(), given.text());
    }
    try {
      return alias.translate.apply(given.text().strip());
    } catch (IllegalArgumentException e) {
      problems.add(
          "%s: %s; found \"%s\" (%s)"
              .formatted(given.name(), e.getMessage(), given.text(), given.source()));
      return Map.of();
    }
  }

  private static boolean agree(String key, RawValue one, RawValue other) {
    return one.text().equals(other.text()) && !one.name().equals(key) && !other.name().equals(key);
  }

  private static Alias as(String key) {
    return new Alias(text -> Map.of(key, text));
  }

  private static Alias number(String key, String unit) {
    return new Alias(
        text -> {
          if (!text.matches("\\d{1,15}")) {
            throw new IllegalArgumentException("expected a whole number, of the unit " + unit);
          }
          return Map.of(key, text + unit);
        });
  }

  private static Alias always(String reason) {
    return new Alias(
        text -> {
          if (!text.equals("true")) {
            throw new IllegalArgumentException("cannot be switched off: " + reason + ". Remove it");
          }
          return Map.of();
        });
  }

  private static Map<String, String> role(String text) {
    return Map.of("replication.role", text.equals("master") ? "primary" : text);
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
