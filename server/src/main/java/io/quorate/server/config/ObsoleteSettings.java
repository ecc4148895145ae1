package io.quorate.server.config;

import static java.util.Map.entry;

import java.util.Map;

/**
 * Lists the settings of earlier versions. A node still starts if they are set, but warns that they
 * have no effect.
 */
final class ObsoleteSettings {
  private static final String SET_BY_PRESET = "the preset determines this value";

  /** A removed setting that is an error, because ignoring it would leave the port unprotected. */
  static final String HTTP_TOKEN = "http.token";

  /** Maps each obsolete key to the reason why it no longer has an effect. */
  static final Map<String, String> REASONS =
      Map.ofEntries(
          entry("listen.link_port", "nodes monitor each other through the gRPC port"),
          entry("listen.ratis_client_port", "the Ratis client service is disabled"),
          entry("listen.ratis_admin_port", "the Ratis admin service is disabled"),
          entry(
              "raft.staging_timeout",
              "new members join as learners, which do not delay membership changes"),
          entry(
              "raft.staging_catchup_gap",
              "new members join as learners, which do not delay membership changes"),
          entry("raft.slowness_timeout", SET_BY_PRESET),
          entry("raft.step_down_wait", SET_BY_PRESET),
          entry("raft.appender_buffer_bytes", SET_BY_PRESET),
          entry("raft.log_preallocated_size", SET_BY_PRESET),
          entry("raft.log_cache_bytes", SET_BY_PRESET),
          entry("raft.log_cache_segments", SET_BY_PRESET),
          entry("proposals.max_entry_operations", "use replication.batch_size instead"),
          entry("proposals.max_entry_bytes", "a log entry holds up to 1 MiB of writes"),
          entry("proposals.max_entries_in_flight", "at most two log entries are in flight"),
          entry("transfer.chunk_bytes", "checkpoints are sent in chunks of 1 MiB"),
          entry("transfer.memory_bytes", "checkpoint transfers share 16 MiB of memory"));

  private ObsoleteSettings() {}

  static String httpTokenError(SettingSource source) {
    return ("%s (%s) has been replaced by users and roles; remove it, enable TLS and access control"
            + " (`quorate auth enable`), and create a token with `quorate token create`")
        .formatted(HTTP_TOKEN, source);
  }

  static String warning(String key, SettingSource source) {
    return "%s (%s) has no effect since 1.0.0 and may be removed: %s"
        .formatted(key, source, REASONS.get(key));
  }
}
