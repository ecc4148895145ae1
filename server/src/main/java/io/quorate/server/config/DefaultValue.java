package io.quorate.server.config;

import java.util.List;
import java.util.function.Function;

/** What a key is when nobody sets it. */
sealed interface DefaultValue<T> {

  record Required<T>() implements DefaultValue<T> {}

  record Constant<T>(T value) implements DefaultValue<T> {}

  record ByPreset<T>(T lan, T wan, T ci) implements DefaultValue<T> {
    T of(Preset preset) {
      return switch (preset) {
        case LAN -> lan;
        case WAN -> wan;
        case CI -> ci;
      };
    }
  }

  /** One thing for a node whose replication.role is given, another for any other. */
  record ByRole<T>(DefaultValue<T> without, DefaultValue<T> with) implements DefaultValue<T> {
    DefaultValue<T> of(ReplicationRole role) {
      return role == ReplicationRole.NONE ? without : with;
    }
  }

  /**
   * Computed from other keys, which stand earlier in {@link SettingCatalog#ALL}; {@code how} names
   * them to people, such as "listen.base_port + 1".
   */
  record Derived<T>(List<Setting<?>> from, String how, Function<ResolvedSettings, T> compute)
      implements DefaultValue<T> {
    public Derived {
      from = List.copyOf(from);
    }

    /** As the one key is. */
    static <T> Derived<T> as(Setting<T> key) {
      return new Derived<>(List.of(key), key.name(), settings -> settings.get(key));
    }
  }
}
