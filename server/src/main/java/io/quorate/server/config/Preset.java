package io.quorate.server.config;

/**
 * A set of time-outs and sizes that fit together. Those that are {@link SettingCatalog} can be
 * overridden; the others are {@link Tuning}.
 */
public enum Preset {
  /** One data centre, round trips below a millisecond or two. */
  LAN,
  /** Several regions, round trips up to some hundred milliseconds. */
  WAN,
  /** Few, shared, slow cores: test machines. Patient time-outs, small files. */
  CI
}
