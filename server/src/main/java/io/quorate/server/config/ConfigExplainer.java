package io.quorate.server.config;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code quorate config explain}, which shows the effective settings, the source of each
 * value and their combined effect.
 */
public final class ConfigExplainer {
  private ConfigExplainer() {}

  /**
   * Returns a human-readable table of all settings, followed by an analysis of their effect. Throws
   * {@link ConfigException} if the configuration is invalid.
   */
  public static String explain(
      @Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides,
      WriteRate rate) {
    ConfigSources sources =
        new ConfigSources(file, environment, overrides, ProcessMemory.ofLauncher(environment));
    ResolvedSettings settings = SettingResolver.resolve(sources);
    int keyWidth = SettingCatalog.ALL.stream().mapToInt(key -> key.name().length()).max().orElse(0);
    int valueWidth =
        SettingCatalog.ALL.stream()
            .mapToInt(key -> settings.print(key).length())
            .filter(width -> width <= 40)
            .max()
            .orElse(0);
    StringBuilder text = new StringBuilder();
    row(text, keyWidth, valueWidth, "KEY", "VALUE", "SOURCE");
    for (Setting<?> key : SettingCatalog.ALL) {
      row(text, keyWidth, valueWidth, key.name(), settings.print(key), settings.source(key).text());
    }
    settings.warnings().forEach(warning -> text.append('\n').append(warning));
    return text.append(settings.warnings().isEmpty() ? "\n" : "\n\n")
        .append(new ConfigAnalysis(new NodeConfig(settings, sources), rate).text())
        .toString();
  }

  /**
   * Returns the report as a JSON document of the form {@code
   * {"settings":[{"key","value","source","environment","meaning"}],"warnings":[…],"meaning":{…}}}.
   */
  public static ObjectNode explainJson(
      @Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides,
      WriteRate rate) {
    ConfigSources sources =
        new ConfigSources(file, environment, overrides, ProcessMemory.ofLauncher(environment));
    ResolvedSettings settings = SettingResolver.resolve(sources);
    ObjectNode document = JsonNodeFactory.instance.objectNode();
    ArrayNode rows = document.putArray("settings");
    for (Setting<?> key : SettingCatalog.ALL) {
      rows.addObject()
          .put("key", key.name())
          .put("value", settings.print(key))
          .put("source", settings.source(key).text())
          .put("environment", key.environmentName())
          .put("meaning", key.description());
    }
    settings.warnings().forEach(document.putArray("warnings")::add);
    document.set("meaning", new ConfigAnalysis(new NodeConfig(settings, sources), rate).json());
    return document;
  }

  private static void row(
      StringBuilder text, int keyWidth, int valueWidth, String key, String value, String source) {
    text.append(("%-" + keyWidth + "s  %-" + valueWidth + "s  %s").formatted(key, value, source))
        .append('\n');
  }
}
