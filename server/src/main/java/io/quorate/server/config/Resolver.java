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
final class Resolver {
  private final Map<String, Given> flags;
  private final Map<String, Given> environment;
  private final Map<String, Given> file;
  private final Map<String, Given> withoutPrefix;
  private final List<String> problems = new ArrayList<>();
  private final List<String> ineffective = new ArrayList<>();
  private Map<String, Given> configured = Map.of();

  private Resolver(Sources sources) {
    Path path = sources.file();
    this.flags = Aliases.resolve(sources.flags(), problems);
    this.environment = environment(sources, true);
    this.file =
        path == null ? Map.of() : Aliases.resolve(YamlFile.read(path, problems).values(), problems);
    Map<String, Given> others = environment(sources, false);
    boolean isPrimaryOrReplica = isSet(Keys.REPLICATION_ROLE) || !isSet(Keys.MEMBERS);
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
  private Map<String, Given> environment(Sources sources, boolean ours) {
    Map<String, String> variables = new HashMap<>(sources.environment());
    variables.keySet().removeIf(name -> name.startsWith(Key.ENVIRONMENT_PREFIX) != ours);
    return Aliases.resolve(Environment.read(variables, problems), problems);
  }

  private boolean isSet(Key<?> key) {
    return Stream.of(flags, environment, file).anyMatch(layer -> layer.containsKey(key.name()));
  }

  /** Throws ConfigException with all problems. */
  static Settings resolve(Sources sources) {
    Resolver resolver = new Resolver(sources);
    return resolver.settings(folder -> folder.configured(resolver.problems));
  }

  /** The same as if this had been configured while the node ran, and nothing else. */
  static Settings resolve(Sources sources, List<Given> configured) {
    return new Resolver(sources).settings(folder -> configured);
  }

  private Settings settings(Function<DataFolder, List<Given>> configured) {
    Settings others = withDataFolder();
    if (others.has(Keys.NODE_DATA_DIR)) {
      configure(others, configured.apply(new DataFolder(others.get(Keys.NODE_DATA_DIR))));
    }
    checkNames();
    Settings settings = new Settings(ineffective);
    Keys.ALL.forEach(key -> resolve(key, settings));
    Relations.check(settings, problems);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return settings;
  }

  /** Up to the data folder, by which what was configured is found. */
  private Settings withDataFolder() {
    int before = problems.size();
    Settings settings = new Settings(List.of());
    Keys.ALL
        .subList(0, Keys.ALL.indexOf(Keys.NODE_DATA_DIR) + 1)
        .forEach(key -> resolve(key, settings));
    problems.subList(before, problems.size()).clear(); // they are found again
    return settings;
  }

  /** The data folder stays, though its name may come from a port that is configured now. */
  private void configure(Settings others, List<Given> settings) {
    if (!settings.isEmpty()) {
      configured = new LinkedHashMap<>(Aliases.resolve(settings, problems));
      String folder = Keys.NODE_DATA_DIR.name();
      configured.put(
          folder,
          new Given(folder, others.print(Keys.NODE_DATA_DIR), others.source(Keys.NODE_DATA_DIR)));
    }
  }

  private void checkNames() {
    Set<String> keys = Keys.ALL.stream().map(Key::name).collect(Collectors.toSet());
    for (Map<String, Given> layer : layers()) {
      layer.forEach(
          (name, given) -> {
            if (ObsoleteKeys.REASONS.containsKey(name)) {
              ineffective.add(ObsoleteKeys.told(name, given.source()));
            } else if (!keys.contains(name)) {
              problems.add(
                  "%s: unknown key%s (%s)"
                      .formatted(name, UnknownSettings.advice(name, keys), given.source()));
            }
          });
    }
  }

  private List<Map<String, Given>> layers() {
    return List.of(flags, environment, withoutPrefix, configured, file);
  }

  private <T> void resolve(Key<T> key, Settings settings) {
    for (Map<String, Given> layer : layers()) {
      Given given = layer.get(key.name());
      if (given != null) {
        parse(key, given, settings);
        settings.markExplicit(key);
        return;
      }
    }
    fallBack(key, key.fallback(), settings);
  }

  private <T> void parse(Key<T> key, Given given, Settings settings) {
    try {
      settings.put(key, key.type().parse().apply(given.text().strip()), given.source());
    } catch (IllegalArgumentException | ArithmeticException e) {
      problems.add(
          "%s: expected %s, found \"%s\" (%s)"
              .formatted(
                  key.name(),
                  key.type().expected(),
                  key.equals(Keys.HTTP_TOKEN) ? "(hidden)" : given.text(),
                  given.source()));
    }
  }

  private <T> void fallBack(Key<T> key, Fallback<T> fallback, Settings settings) {
    switch (fallback) {
      case Fallback.Constant<T>(T value) -> settings.put(key, value, Source.DEFAULT);
      case Fallback.ByPreset<T> byPreset when settings.has(Keys.PRESET) -> {
        Preset preset = settings.get(Keys.PRESET);
        settings.put(key, byPreset.of(preset), Source.preset(preset));
      }
      case Fallback.ByRole<T> byRole when settings.has(Keys.REPLICATION_ROLE) ->
          fallBack(key, byRole.of(settings.get(Keys.REPLICATION_ROLE)), settings);
      case Fallback.Derived<T> derived when derived.from().stream().allMatch(settings::has) ->
          settings.put(key, derived.compute().apply(settings), new Source(derived.how()));
      case Fallback.Required<T> _ ->
          problems.add(
              "%s: required, found nothing; set it in the file, as %s or with --set %s=…"
                  .formatted(key.name(), key.environmentName(), key.name()));
      case Fallback.ByPreset<T> _,
          Fallback.ByRole<T> _,
          Fallback.Derived<T> _ -> {} // what it depends on is a problem already
    }
  }
}
