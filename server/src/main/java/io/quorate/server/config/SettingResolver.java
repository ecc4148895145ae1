package io.quorate.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Resolves the value of every setting. In order of precedence, the sources are flags, environment
 * variables, settings saved at run time, the file and the defaults. Collects all problems instead
 * of stopping at the first.
 */
final class SettingResolver {
  private final Map<String, RawSettingValue> flags;
  private final Map<String, RawSettingValue> environment;
  private final Map<String, RawSettingValue> file;
  private final Map<String, RawSettingValue> withoutPrefix;
  private final Map<String, RawSettingValue> detected;
  private final ProcessMemory process;
  private final List<String> problems = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private Map<String, RawSettingValue> configured = Map.of();

  private SettingResolver(ConfigSources sources) {
    Path path = sources.file();
    this.process = sources.process();
    this.detected = byKey(process.defaultBudget().stream().toList());
    this.flags = byKey(sources.flags());
    this.environment = environment(sources, true);
    this.file = path == null ? Map.of() : byKey(YamlFile.read(path, problems).values());
    Map<String, RawSettingValue> others = environment(sources, false);
    boolean isPrimaryOrReplica =
        isSet(SettingCatalog.REPLICATION_ROLE) || !isSet(SettingCatalog.MEMBERS);
    this.withoutPrefix = isPrimaryOrReplica ? others : Map.of();
    if (!isPrimaryOrReplica) {
      others
          .values()
          .forEach(
              given ->
                  warnings.add(
                      given.source()
                          + " has no effect: the members setting determines this node's cluster"));
    }
  }

  /**
   * Reads settings from environment variables. If {@code prefixed} is true, reads the {@code
   * QUORATE_} variables. Otherwise, reads the unprefixed aliases, which may have been set for
   * another product.
   */
  private Map<String, RawSettingValue> environment(ConfigSources sources, boolean prefixed) {
    Map<String, String> variables = new HashMap<>(sources.environment());
    variables.keySet().removeIf(name -> name.startsWith(Setting.ENVIRONMENT_PREFIX) != prefixed);
    return byKey(EnvironmentSettings.read(variables, problems));
  }

  /** Returns the values of one configuration source by key, after translating aliases. */
  private Map<String, RawSettingValue> byKey(Collection<RawSettingValue> source) {
    return CompatibilityAliases.resolve(source, problems);
  }

  private boolean isSet(Setting<?> key) {
    return Stream.of(flags, environment, file).anyMatch(layer -> layer.containsKey(key.name()));
  }

  /**
   * Resolves all settings. Throws a {@link ConfigException} that lists all problems if any is
   * invalid.
   */
  static ResolvedSettings resolve(ConfigSources sources) {
    SettingResolver resolver = new SettingResolver(sources);
    return resolver.settings(dataDirectory -> dataDirectory.savedSettings(resolver.problems));
  }

  /**
   * Resolves all settings, using {@code configured} in place of those saved in the data directory.
   */
  static ResolvedSettings resolve(ConfigSources sources, List<RawSettingValue> configured) {
    return new SettingResolver(sources).settings(dataDirectory -> configured);
  }

  /**
   * Resolves a setting that depends on no other, and ignores all problems. Returns empty if its
   * value is invalid.
   */
  static <T> Optional<T> resolveAlone(ConfigSources sources, Setting<T> key) {
    ResolvedSettings settings = new ResolvedSettings(List.of());
    new SettingResolver(sources).resolve(key, settings);
    return settings.has(key) ? Optional.of(settings.get(key)) : Optional.empty();
  }

  private ResolvedSettings settings(Function<StoredNodeConfig, List<RawSettingValue>> configured) {
    ResolvedSettings others = resolveUpToDataDir();
    if (others.has(SettingCatalog.NODE_DATA_DIR)) {
      addSavedSettings(
          others, configured.apply(new StoredNodeConfig(others.get(SettingCatalog.NODE_DATA_DIR))));
    }
    checkNames();
    ResolvedSettings settings = new ResolvedSettings(warnings);
    SettingCatalog.ALL.forEach(key -> resolve(key, settings));
    ConfigValidator.check(settings, process, problems);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return settings;
  }

  /**
   * Resolves only the settings up to {@code node.data_dir}, which is needed to find the saved
   * settings.
   */
  private ResolvedSettings resolveUpToDataDir() {
    int before = problems.size();
    ResolvedSettings settings = new ResolvedSettings(List.of());
    SettingCatalog.ALL
        .subList(0, SettingCatalog.ALL.indexOf(SettingCatalog.NODE_DATA_DIR) + 1)
        .forEach(key -> resolve(key, settings));
    // Discard the problems found here. They would otherwise be reported twice, because these
    // settings are resolved again with all the others.
    problems.subList(before, problems.size()).clear();
    return settings;
  }

  /**
   * Adds the settings saved in the data directory as a configuration source. The data directory's
   * path is pinned first, because the default path contains a port number that the saved settings
   * may change.
   */
  private void addSavedSettings(ResolvedSettings others, List<RawSettingValue> settings) {
    if (!settings.isEmpty()) {
      configured = byKey(settings);
      String dataDirKey = SettingCatalog.NODE_DATA_DIR.name();
      configured.put(
          dataDirKey,
          new RawSettingValue(
              dataDirKey,
              others.print(SettingCatalog.NODE_DATA_DIR),
              others.source(SettingCatalog.NODE_DATA_DIR)));
    }
  }

  private void checkNames() {
    Set<String> keys = SettingCatalog.ALL.stream().map(Setting::name).collect(Collectors.toSet());
    for (Map<String, RawSettingValue> layer : layers()) {
      layer.forEach(
          (name, given) -> {
            if (!keys.contains(name)) {
              problems.add(
                  "%s: unknown key%s (%s)"
                      .formatted(name, SettingNameSuggestions.advice(name, keys), given.source()));
            }
          });
    }
  }

  private List<Map<String, RawSettingValue>> layers() {
    return List.of(flags, environment, withoutPrefix, configured, file, detected);
  }

  private <T> void resolve(Setting<T> key, ResolvedSettings settings) {
    for (Map<String, RawSettingValue> layer : layers()) {
      RawSettingValue given = layer.get(key.name());
      if (given != null) {
        parse(key, given, settings);
        settings.markExplicit(key);
        return;
      }
    }
    applyDefault(key, key.defaultValue(), settings);
  }

  private <T> void parse(Setting<T> key, RawSettingValue given, ResolvedSettings settings) {
    try {
      settings.put(key, key.type().parse().apply(given.text().strip()), given.source());
    } catch (IllegalArgumentException | ArithmeticException e) {
      problems.add(
          "%s: expected %s, found \"%s\" (%s)"
              .formatted(
                  key.name(),
                  e instanceof SettingSyntaxException ? e.getMessage() : key.type().expected(),
                  SettingTypes.mayContainSecrets(key.type()) ? SettingTypes.HIDDEN : given.text(),
                  given.source()));
    }
  }

  private <T> void applyDefault(
      Setting<T> key, SettingDefault<T> defaultValue, ResolvedSettings settings) {
    switch (defaultValue) {
      case SettingDefault.Constant<T>(T value) -> settings.put(key, value, SettingSource.DEFAULT);
      case SettingDefault.ByPreset<T> byPreset when settings.has(SettingCatalog.PRESET) -> {
        Preset preset = settings.get(SettingCatalog.PRESET);
        settings.put(key, byPreset.of(preset), SettingSource.preset(preset));
      }
      case SettingDefault.ByBudget<T> byBudget
          when settings.has(SettingCatalog.PRESET)
              && settings.has(SettingCatalog.MEMORY_BUDGET) -> {
        applyDefault(key, byBudget.withoutBudget(), settings);
        long budget = settings.get(SettingCatalog.MEMORY_BUDGET);
        if (budget > 0) {
          T share = byBudget.share().apply(budget, settings.get(key));
          settings.put(key, share, new SettingSource(SettingCatalog.MEMORY_BUDGET.name()));
        }
      }
      case SettingDefault.ByRole<T> byRole
          when SettingCatalog.IDENTITY.contains(key) && MirrorSettings.isMirror(settings) ->
          applyDefault(key, byRole.withRole(), settings);
      case SettingDefault.ByRole<T> byRole when settings.has(SettingCatalog.REPLICATION_ROLE) ->
          applyDefault(key, byRole.of(settings.get(SettingCatalog.REPLICATION_ROLE)), settings);
      case SettingDefault.Derived<T> derived
          when derived.dependencies().stream().allMatch(settings::has) ->
          settings.put(
              key, derived.compute().apply(settings), new SettingSource(derived.description()));
      case SettingDefault.Required<T> _ ->
          problems.add(
              "%s: required but not set; set it in the file, as %s or with --set %s=…"
                  .formatted(key.name(), key.environmentName(), key.name()));
      case SettingDefault.ByPreset<T> _,
          SettingDefault.ByBudget<T> _,
          SettingDefault.ByRole<T> _,
          // This default depends on another setting that is missing or invalid, and that problem
          // has already been reported.
          SettingDefault.Derived<T> _ -> {}
    }
  }
}
