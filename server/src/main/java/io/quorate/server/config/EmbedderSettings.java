package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** The settings of the calls to the embedders of collections. */
public final class EmbedderSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Optional<Path>> KEY_FILE =
      GROUP.constant(
          "embedder.key_file",
          SettingTypes.OPTIONAL_PATH,
          Optional.empty(),
          "The file that contains the API key for embedders, which is sent as a bearer token. The"
              + " file is read for each call, so the key can be replaced without a restart.");

  public static final Setting<String> KEY_URL =
      GROUP.constant(
          "embedder.key_url",
          SettingTypes.HTTP_URL,
          "",
          "The URL prefix of the embedders that receive the API key, such as"
              + " https://api.openai.com/v1. Other embedders are called without it.");

  public static final Setting<Duration> TIMEOUT =
      GROUP.constant(
          "embedder.timeout",
          duration(ofMillis(100), ofMinutes(10)),
          ofSeconds(30),
          "The time limit for embedding the texts of one request. The request's own timeout also"
              + " applies.");

  public static final Setting<Integer> MAX_REQUESTS =
      GROUP.constant(
          "embedder.max_requests",
          integer(1, 1024),
          16,
          "The number of requests that may wait for one embedder on this node, of which one client"
              + " may use four fifths. Further requests fail with OVERLOADED, and clients retry"
              + " them.");

  private EmbedderSettings() {}
}
