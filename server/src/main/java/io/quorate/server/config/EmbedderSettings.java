package io.quorate.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Defines the settings for calling the embedders of collections. */
final class EmbedderSettings {
  static final Setting<Optional<Path>> KEY_FILE =
      constant(
          "embedder.key_file",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The file that contains the API key for embedders, which is sent as a bearer token. The"
              + " file is read for each call, so the key can be replaced without a restart.");
  static final Setting<String> KEY_URL =
      constant(
          "embedder.key_url",
          SettingTypes.HTTP_URL,
          "",
          "The URL prefix of the embedders that receive the API key, such as"
              + " https://api.openai.com/v1. Other embedders are called without it.");
  static final Setting<Duration> TIMEOUT =
      constant(
          "embedder.timeout",
          SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(10)),
          Duration.ofSeconds(30),
          "The time limit for embedding the texts of one request. The request's own timeout also"
              + " applies.");
  static final Setting<Integer> MAX_REQUESTS =
      constant(
          "embedder.max_requests",
          SettingTypes.integer(1, 1024),
          16,
          "The number of requests that may wait for one embedder on this node. Further requests"
              + " fail with OVERLOADED, and clients retry them.");

  static final List<Setting<?>> ALL = List.of(KEY_FILE, KEY_URL, TIMEOUT, MAX_REQUESTS);

  private EmbedderSettings() {}

  static NodeConfig.Embedder of(ResolvedSettings settings) {
    return new NodeConfig.Embedder(
        settings.get(KEY_FILE),
        settings.get(KEY_URL),
        settings.get(TIMEOUT),
        settings.get(MAX_REQUESTS));
  }

  private static <T> Setting<T> constant(
      String name, SettingType<T> type, T value, String description) {
    return new Setting<>(name, type, new SettingDefault.Constant<>(value), description);
  }
}
