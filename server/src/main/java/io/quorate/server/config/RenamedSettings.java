package io.quorate.server.config;

import static java.util.Map.entry;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Lists the settings that have been renamed. A former name is accepted wherever the current one is,
 * with a warning.
 */
public final class RenamedSettings {
  /** Maps each former key to the current key. */
  static final Map<String, String> CURRENT_NAMES =
      new TreeMap<>(
          Map.ofEntries(
              entry("backup.every", "backup.interval"),
              entry("backup.keep", "backup.retention"),
              entry("backup.report_url", "backup.ping_url"),
              entry("backup.to", "backup.repository"),
              entry("election.handover_timeout", "election.transfer_timeout"),
              entry("election.succession", "election.priority"),
              entry("membership.found_after", "membership.bootstrap_delay"),
              entry("node.intended", "node.role"),
              entry("raft.log_keep_bytes", "raft.log_retention_bytes"),
              entry("raft.log_keep_time", "raft.log_retention_time"),
              entry("reads.max_pinned_pages", "reads.max_cursors"),
              entry("reads.pinned_rest", "reads.cursor_timeout"),
              entry("replication.compare_interval", "replication.corrupt_check_interval"),
              entry("replication.lagging_after", "replication.lag_threshold"),
              entry("transfer.rate_bytes_per_second", "snapshot.rate_bytes_per_second")));

  private RenamedSettings() {}

  /** Returns the current name of a key, which is the key itself unless it is a former name. */
  public static String currentName(String key) {
    return CURRENT_NAMES.getOrDefault(key, key);
  }

  /** Returns the former name of a renamed setting, which older Quorate versions expect. */
  public static String formerName(String key) {
    return CURRENT_NAMES.entrySet().stream()
        .filter(renamed -> renamed.getValue().equals(key))
        .map(Map.Entry::getKey)
        .findAny()
        .orElse(key);
  }

  /**
   * Replaces the old names of renamed settings with their current names in one configuration
   * source. Adds a warning for each old name, or an error if the old and new names are set to
   * different values.
   */
  static void translate(
      Map<String, RawSettingValue> values, List<String> warnings, List<String> problems) {
    CURRENT_NAMES.forEach(
        (formerKey, key) -> {
          RawSettingValue former = values.remove(formerKey);
          if (former == null) {
            return;
          }
          RawSettingValue current = values.putIfAbsent(key, former);
          if (current == null || current.text().strip().equals(former.text().strip())) {
            warnings.add(
                "%s (%s) has been renamed to %s".formatted(formerKey, former.source(), key));
          } else {
            problems.add(
                "%s (%s) and its former name %s (%s) have different values; remove %s"
                    .formatted(key, current.source(), formerKey, former.source(), formerKey));
          }
        });
  }
}
