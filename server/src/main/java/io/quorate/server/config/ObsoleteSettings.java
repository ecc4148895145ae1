package io.quorate.server.config;

import static java.util.Map.entry;

import java.util.Map;

/** Keys of earlier versions. A node starts with them all the same, and says what became of them. */
final class ObsoleteSettings {
  private static final String TUNED = "the preset decides";

  /** By name: why it has no effect any more. */
  static final Map<String, String> REASONS =
      Map.ofEntries(
          entry("listen.link_port", "nodes watch one another at the port of gRPC"),
          entry("listen.ratis_client_port", "Ratis' client service is closed"),
          entry("listen.ratis_admin_port", "Ratis' admin service is closed"),
          entry("raft.staging_timeout", "new members are learners, for which no change waits"),
          entry("raft.staging_catchup_gap", "new members are learners, for which no change waits"),
          entry("raft.slowness_timeout", TUNED),
          entry("raft.step_down_wait", TUNED),
          entry("raft.appender_buffer_bytes", TUNED),
          entry("raft.log_preallocated_size", TUNED),
          entry("raft.log_cache_bytes", TUNED),
          entry("raft.log_cache_segments", TUNED),
          entry("proposals.max_entry_operations", "a log entry takes up to 512 writes"),
          entry("proposals.max_entry_bytes", "a log entry takes up to 1 MiB of writes"),
          entry("proposals.max_entries_in_flight", "two log entries are under way at most"),
          entry("transfer.chunk_bytes", "checkpoints are sent in pieces of 1 MiB"),
          entry("transfer.memory_bytes", "transfers of checkpoints share 16 MiB"));

  private ObsoleteSettings() {}

  static String told(String key, SettingSource source) {
    return "%s (%s) has no effect since 0.2.0 and may be removed: %s"
        .formatted(key, source, REASONS.get(key));
  }
}
