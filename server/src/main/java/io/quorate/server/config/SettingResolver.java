package io.quorate.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
    boolean isPrimaryOrReplica = isSet(ReplicationSettings.ROLE) || !isSet(NodeSettings.MEMBERS);
    this.withoutPrefix = isPrimaryOrReplica ? others : Map.of();
    if (!isPrimaryOrReplica) {
      others
          .values()
          .forEach(given ->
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

  /** Resolves one setting, and ignores all problems. Returns empty if its value is invalid. */
  static <T> Optional<T> resolveAlone(ConfigSources sources, Setting<T> key) {
    Pass pass = new SettingResolver(sources).new Pass();
    return pass.resolve(key) ? Optional.of(pass.settings.get(key)) : Optional.empty();
  }

  private ResolvedSettings settings(Function<StoredNodeConfig, List<RawSettingValue>> configured) {
    // The saved settings are in the data directory, so a first pass finds it. Its problems are
    // discarded, because the second pass finds them again.
    Pass first = new Pass();
    if (first.resolve(NodeSettings.DATA_DIR)) {
      ResolvedSettings others = first.settings;
      addSavedSettings(
          others, configured.apply(new StoredNodeConfig(others.get(NodeSettings.DATA_DIR))));
    }
    checkNames();
    Pass pass = new Pass();
    SettingCatalog.ALL.forEach(pass::resolve);
    problems.addAll(pass.invalid);
    boolean hasSavedRole = this.configured.containsKey(ReplicationSettings.ROLE.name());
    ConfigValidator.check(pass.settings, hasSavedRole, process, problems);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return pass.settings;
  }

  /**
   * Adds the settings saved in the data directory as a configuration source. The data directory's
   * path is pinned first, because the default path contains a port number that the saved settings
   * may change.
   */
  private void addSavedSettings(ResolvedSettings others, List<RawSettingValue> settings) {
    if (!settings.isEmpty()) {
      configured = byKey(settings);
      String dataDirKey = NodeSettings.DATA_DIR.name();
      configured.put(
          dataDirKey,
          new RawSettingValue(
              dataDirKey,
              others.print(NodeSettings.DATA_DIR),
              others.source(NodeSettings.DATA_DIR)));
    }
  }

  private void checkNames() {
    Set<String> keys = SettingCatalog.ALL.stream().map(Setting::name).collect(Collectors.toSet());
    for (Map<String, RawSettingValue> layer : layers()) {
      layer.forEach((name, given) -> {
        if (!keys.contains(name)) {
          problems.add(
              "%s: unknown key%s (%s)"
                  .formatted(name, SettingCatalog.advice(name, keys), given.source()));
        }
      });
    }
  }

  private List<Map<String, RawSettingValue>> layers() {
    return List.of(flags, environment, withoutPrefix, configured, file, detected);
  }

  /** Resolves each setting at most once, after the settings on which its default depends. */
  private final class Pass {
    final ResolvedSettings settings = new ResolvedSettings(warnings);
    final List<String> invalid = new ArrayList<>();
    private final Set<Setting<?>> visited = new HashSet<>();

    /** Returns whether the setting has a valid value. */
    <T> boolean resolve(Setting<T> key) {
      if (visited.add(key)) {
        RawSettingValue given = given(key);
        if (given != null) {
          parse(key, given);
        } else {
          applyDefault(key, key.defaultValue());
        }
      }
      return settings.has(key);
    }

    private @Nullable RawSettingValue given(Setting<?> key) {
      for (Map<String, RawSettingValue> layer : layers()) {
        RawSettingValue given = layer.get(key.name());
        if (given != null) {
          return given;
        }
      }
      return null;
    }

    private <T> void parse(Setting<T> key, RawSettingValue given) {
      try {
        settings.putExplicit(key, key.type().parse().apply(given.text().strip()), given.source());
      } catch (IllegalArgumentException | ArithmeticException e) {
        invalid.add(
            "%s: expected %s, found \"%s\" (%s)"
                .formatted(
                    key.name(),
                    e instanceof SettingType.SyntaxException
                        ? e.getMessage()
                        : key.type().expected(),
                    SettingTypes.mayContainSecrets(key.type()) ? SettingTypes.HIDDEN : given.text(),
                    given.source()));
      }
    }

    private <T> void applyDefault(Setting<T> key, SettingDefault<T> defaultValue) {
      switch (defaultValue) {
        case SettingDefault.Constant<T>(T value) ->
            settings.putDefault(key, value, SettingSource.DEFAULT);
        case SettingDefault.ByPreset<T> byPreset when resolve(NodeSettings.PRESET) -> {
          Preset preset = settings.get(NodeSettings.PRESET);
          settings.putDefault(key, byPreset.of(preset), SettingSource.preset(preset));
        }
        case SettingDefault.ByBudget<T> byBudget
            when resolve(NodeSettings.PRESET) && resolve(NodeSettings.MEMORY_BUDGET) -> {
          applyDefault(key, byBudget.withoutBudget());
          long budget = settings.get(NodeSettings.MEMORY_BUDGET);
          if (budget > 0) {
            T share = byBudget.share().apply(budget, settings.get(key));
            settings.putDefault(key, share, new SettingSource(NodeSettings.MEMORY_BUDGET.name()));
          }
        }
        case SettingDefault.ByRole<T> byRole when byRole.includesMirrors() && isMirror() ->
            applyDefault(key, byRole.withRole());
        case SettingDefault.ByRole<T> byRole when resolve(ReplicationSettings.ROLE) ->
            applyDefault(key, byRole.of(settings.get(ReplicationSettings.ROLE)));
        case SettingDefault.Derived<T> derived
            when derived.dependencies().stream().allMatch(this::resolve) ->
            settings.putDefault(
                key, derived.compute().apply(settings), new SettingSource(derived.description()));
        case SettingDefault.Required<T> _ ->
            invalid.add(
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

    private boolean isMirror() {
      resolve(MirrorSettings.UPSTREAMS);
      resolve(MirrorSettings.REPOSITORY);
      return MirrorSettings.isMirror(settings);
    }
  }
}
