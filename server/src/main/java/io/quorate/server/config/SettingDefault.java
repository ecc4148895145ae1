package io.quorate.server.config;

import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Determines the value of a setting that is not set explicitly. */
sealed interface SettingDefault<T> {

  record Required<T>() implements SettingDefault<T> {}

  record Constant<T>(T value) implements SettingDefault<T> {}

  record ByPreset<T>(T lan, T wan, T ci) implements SettingDefault<T> {
    T of(Preset preset) {
      return switch (preset) {
        case LAN -> lan;
        case WAN -> wan;
        case CI -> ci;
      };
    }
  }

  /**
   * A default that depends on whether {@code replication.role} is set.
   *
   * @param includesMirrors whether a mirror, which has no role, also uses {@code withRole}
   */
  record ByRole<T>(
      SettingDefault<T> withoutRole, SettingDefault<T> withRole, boolean includesMirrors)
      implements SettingDefault<T> {
    SettingDefault<T> of(ReplicationRole role) {
      return role == ReplicationRole.NONE ? withoutRole : withRole;
    }
  }

  /**
   * A default that is a share of {@code memory.budget}.
   *
   * @param share computes the value from the budget in bytes and the value of {@code withoutBudget}
   */
  record ByBudget<T>(ByPreset<T> withoutBudget, BiFunction<Long, T, T> share)
      implements SettingDefault<T> {}

  /**
   * A default computed from other settings, which must not depend on it in turn. {@code
   * description} describes the derivation to users, for example "listen.base_port + 1".
   */
  record Derived<T>(
      List<Setting<?>> dependencies, String description, Function<ResolvedSettings, T> compute)
      implements SettingDefault<T> {
    public Derived {
      dependencies = List.copyOf(dependencies);
    }

    /** Returns a default that equals the value of another setting. */
    static <T> Derived<T> sameAs(Setting<T> key) {
      return new Derived<>(List.of(key), key.name(), settings -> settings.get(key));
    }
  }
}
