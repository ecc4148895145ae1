package io.quorate.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the value of every key: flag before environment before what was configured while the node
 * ran before file before fallback. Collects problems instead of stopping at one.
 */
final class SettingResolver {
  private final Map<String, RawValue> flags;
  private final Map<String, RawValue> environment;
  private final Map<String, RawValue> file;
  private final Map<String, RawValue> withoutPrefix;
  private final List<String> problems = new ArrayList<>();
  private final List<String> ineffective = new ArrayList<>();
  private Map<String, RawValue> configured = Map.of();

  private SettingResolver(ConfigSources sources) {
    Path path = sources.file();
    this.flags = GuideAliases.resolve(sources.flags(), problems);
    this.environment = environment(sources, true);
    this.file =
        path == null
            ? Map.of()
            : GuideAliases.resolve(YamlFile.read(path, problems).values(), problems);
    Map<String, RawValue> others = environment(sources, false);
    boolean isPrimaryOrReplica =
        isSet(SettingCatalog.REPLICATION_ROLE) || !isSet(SettingCatalog.MEMBERS);
    this.withoutPrefix = isPrimaryOrReplica ? others : Map.of();
    if (!isPrimaryOrReplica) {
      others
          .values()
          .forEach(
              given ->
                  ineffective.add(
                      given.source() + " has no effect: members says whom this node belongs to"));
    }
  }

  /** Variables with our prefix, or those of other products, which may not be meant for us. */
  private Map<String, RawValue> environment(ConfigSources sources, boolean ours) {
    Map<String, String> variables = new HashMap<>(sources.environment());
    variables.keySet().removeIf(name -> name.startsWith(Setting.ENVIRONMENT_PREFIX) != ours);
    return GuideAliases.resolve(EnvironmentSettings.read(variables, problems), problems);
  }

  private boolean isSet(Setting<?> key) {
    return Stream.of(flags, environment, file).anyMatch(layer -> layer.containsKey(key.name()));
  }

  /** Throws ConfigException with all problems. */
  static ResolvedSettings resolve(ConfigSources sources) {
    SettingResolver resolver = new SettingResolver(sources);
    return resolver.settings(folder -> folder.configured(resolver.problems));
  }

  /** The same as if this had been configured while the node ran, and nothing else. */
  static ResolvedSettings resolve(ConfigSources sources, List<RawValue> configured) {
    return new SettingResolver(sources).settings(folder -> configured);
  }

  private ResolvedSettings settings(Function<DataDirectoryInfo, List<RawValue>> configured) {
    ResolvedSettings others = withDataFolder();
    if (others.has(SettingCatalog.NODE_DATA_DIR)) {
      configure(
          others,
          configured.apply(new DataDirectoryInfo(others.get(SettingCatalog.NODE_DATA_DIR))));
    }
    checkNames();
    ResolvedSettings settings = new ResolvedSettings(ineffective);
    SettingCatalog.ALL.forEach(key -> resolve(key, settings));
    ConfigValidator.check(settings, problems);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return settings;
  }

  /** Up to the data folder, by which what was configured is found. */
  private ResolvedSettings withDataFolder() {
    int before = problems.size();
    ResolvedSettings settings = new ResolvedSettings(List.of());
    SettingCatalog.ALL
        .subList(0, SettingCatalog.ALL.indexOf(SettingCatalog.NODE_DATA_DIR) + 1)
        .forEach(key -> resolve(key, settings));
    problems.subList(before, problems.size()).clear(); // they are found again
    return settings;
  }

  /** The data folder stays, though its name may come from a port that is configured now. */
  private void configure(ResolvedSettings others, List<RawValue> settings) {
    if (!settings.isEmpty()) {
      configured = new LinkedHashMap<>(GuideAliases.resolve(settings, problems));
      String folder = SettingCatalog.NODE_DATA_DIR.name();
      configured.put(
          folder,
          new RawValue(
              folder,
              others.print(SettingCatalog.NODE_DATA_DIR),
              others.source(SettingCatalog.NODE_DATA_DIR)));
    }
  }

  private void checkNames() {
    Set<String> keys = SettingCatalog.ALL.stream().map(Setting::name).collect(Collectors.toSet());
    for (Map<String, RawValue> layer : layers()) {
      layer.forEach(
          (name, given) -> {
            if (ObsoleteSettings.REASONS.containsKey(name)) {
              ineffective.add(ObsoleteSettings.told(name, given.source()));
            } else if (!keys.contains(name)) {
              problems.add(
                  "%s: unknown key%s (%s)"
                      .formatted(name, UnknownSettings.advice(name, keys), given.source()));
            }
          });
    }
  }

  private List<Map<String, RawValue>> layers() {
    return List.of(flags, environment, withoutPrefix, configured, file);
  }

  private <T> void resolve(Setting<T> key, ResolvedSettings settings) {
    for (Map<String, RawValue> layer : layers()) {
      RawValue given = layer.get(key.name());
      if (given != null) {
        parse(key, given, settings);
        settings.markExplicit(key);
        return;
      }
    }
    fallBack(key, key.fallback(), settings);
  }

  private <T> void parse(Setting<T> key, RawValue given, ResolvedSettings settings) {
    try {
      settings.put(key, key.type().parse().apply(given.text().strip()), given.source());
    } catch (IllegalArgumentException | ArithmeticException e) {
      problems.add(
          "%s: expected %s, found \"%s\" (%s)"
              .formatted(
                  key.name(),
                  key.type().expected(),
                  key.equals(SettingCatalog.HTTP_TOKEN) ? "(hidden)" : given.text(),
                  given.source()));
    }
  }

  private <T> void fallBack(Setting<T> key, DefaultValue<T> fallback, ResolvedSettings settings) {
    switch (fallback) {
      case DefaultValue.Constant<T>(T value) -> settings.put(key, value, SettingSource.DEFAULT);
      case DefaultValue.ByPreset<T> byPreset when settings.has(SettingCatalog.PRESET) -> {
        Preset preset = settings.get(SettingCatalog.PRESET);
        settings.put(key, byPreset.of(preset), SettingSource.preset(preset));
      }
      case DefaultValue.ByRole<T> byRole when settings.has(SettingCatalog.REPLICATION_ROLE) ->
          fallBack(key, byRole.of(settings.get(SettingCatalog.REPLICATION_ROLE)), settings);
      case DefaultValue.Derived<T> derived when derived.from().stream().allMatch(settings::has) ->
          settings.put(key, derived.compute().apply(settings), new SettingSource(derived.how()));
      case DefaultValue.Required<T> _ ->
          problems.add(
              "%s: required, found nothing; set it in the file, as %s or with --set %s=…"
                  .formatted(key.name(), key.environmentName(), key.name()));
      case DefaultValue.ByPreset<T> _,
          DefaultValue.ByRole<T> _,
          DefaultValue.Derived<T> _ -> {} // what it depends on is a problem already
    }
  }
}
