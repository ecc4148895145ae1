package io.quorate.server.config;

/**
 * A consistent set of default timeouts and sizes for one kind of deployment. The values in {@link
 * SettingCatalog} can be overridden; those in {@link TuningConstants} cannot.
 */
public enum Preset {
  /** A single data center, with round-trip times of up to one or two milliseconds. */
  LAN,
  /** Multiple regions, with round-trip times of up to a few hundred milliseconds. */
  WAN,
  /** Test machines with a few slow, shared CPUs. Uses long timeouts and small files. */
  CI
}
