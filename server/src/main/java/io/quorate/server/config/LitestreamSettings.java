package io.quorate.server.config;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the {@code dbs} section of a Litestream configuration file to Quorate's settings. The
 * database's path is the data directory, and its replica is the repository of the continuous
 * archive.
 */
final class LitestreamSettings {
  /** Captures the database's number, the replica if there is one, and the key. */
  private static final Pattern KEY =
      Pattern.compile("dbs\\[(\\d+)]\\.(?:(replica|replicas\\[\\d+])\\.)?(.+)");

  private static final String CREDENTIALS =
      "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the node's environment";

  /** The replacements for Litestream's keys that have no direct translation. */
  private static final Map<String, String> ADVICE =
      Map.of(
          "access-key-id", CREDENTIALS,
          "secret-access-key", CREDENTIALS,
          "endpoint", "set AWS_ENDPOINT_URL in the node's environment",
          "region", "set AWS_REGION in the node's environment",
          "retention", "set backup.retention to the number of backups to keep",
          "snapshot-interval", "set backup.interval",
          "type", "use url instead",
          "bucket", "use url instead");

  private final Map<String, RawSettingValue> values;
  private final List<String> problems;

  private LitestreamSettings(Map<String, RawSettingValue> values, List<String> problems) {
    this.values = values;
    this.problems = problems;
  }

  static boolean isListOfObjects(String key) {
    return key.matches("dbs(\\[\\d+]\\.replicas)?");
  }

  /** Replaces Litestream's keys among the values of a file, and adds errors to {@code problems}. */
  static void translate(Map<String, RawSettingValue> values, List<String> problems) {
    new LitestreamSettings(values, problems).translate();
  }

  private void translate() {
    int problemsBefore = problems.size();
    Set<String> databases = new LinkedHashSet<>();
    Set<String> replicas = new LinkedHashSet<>();
    RawSettingValue first = null;
    boolean hasLocation = false;
    for (RawSettingValue given : List.copyOf(values.values())) {
      Matcher key = KEY.matcher(given.name());
      if (!key.matches()) {
        continue;
      }
      values.remove(given.name());
      first = first == null ? given : first;
      String replica = key.group(2);
      if (databases.add(key.group(1)) && databases.size() == 2) {
        reject(given, "a node has one database; list only one under dbs");
      } else if (databases.size() == 1
          && replica != null
          && replicas.add(replica)
          && replicas.size() == 2) {
        reject(given, "the log is archived to one repository; list only one replica");
      } else if (databases.size() == 1 && (replica == null || replicas.size() == 1)) {
        hasLocation |= translate(given, (replica == null ? "" : "replica.") + key.group(3));
      }
    }
    if (first != null && !hasLocation && problems.size() == problemsBefore) {
      problems.add("dbs: expected a replica with a url (" + first.source() + ")");
    }
  }

  /** Translates one key, and returns whether it is the location of the replica. */
  private boolean translate(RawSettingValue given, String key) {
    switch (key) {
      case "path" -> set(NodeSettings.DATA_DIR, given.text(), given);
      case "replica.sync-interval" -> set(BackupSettings.ARCHIVE_INTERVAL, given.text(), given);
      case "replica.name" -> {}
      case "replica.path" -> {
        archiveTo(given.text(), given);
        return true;
      }
      case "replica.url" -> {
        translateUrl(given);
        return true;
      }
      default ->
          reject(
              given,
              "this Litestream key is not supported; "
                  + ADVICE.getOrDefault(key.replaceFirst("^replica\\.", ""), "remove it"));
    }
    return false;
  }

  /** The URL is never quoted in an error, because it may contain credentials. */
  private void translateUrl(RawSettingValue given) {
    String url = given.text().strip();
    if (url.contains("?")) {
      reject(given, "URL parameters are not supported; use AWS_ENDPOINT_URL and AWS_REGION");
    } else if (url.matches("s3://[^/].*")) {
      archiveTo(url, given);
    } else if (url.startsWith("file:///")) {
      archiveTo(url.substring("file://".length()), given);
    } else {
      reject(given, "expected s3://BUCKET/PREFIX or file:///DIRECTORY; no other form is supported");
    }
  }

  private void archiveTo(String repository, RawSettingValue given) {
    set(BackupSettings.REPOSITORY, repository, given);
    set(BackupSettings.ARCHIVE, "true", given);
  }

  private void set(Setting<?> setting, String text, RawSettingValue given) {
    String key = setting.name();
    RawSettingValue other = values.putIfAbsent(key, new RawSettingValue(key, text, given.source()));
    if (other != null && !other.text().equals(text)) {
      reject(given, "sets %s, which has another value at %s".formatted(key, other.source()));
    }
  }

  private void reject(RawSettingValue given, String reason) {
    problems.add("%s: %s (%s)".formatted(given.name(), reason, given.source()));
  }
}
