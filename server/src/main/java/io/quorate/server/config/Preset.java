package io.quorate.server.config;

/**
 * A consistent set of default timeouts and sizes for one kind of deployment. The defaults of
 * settings can be overridden; the values in {@link TuningConstants} cannot.
 */
public enum Preset {
  /**
   * The defaults for a single data center, with round-trip times of up to one or two milliseconds.
   */
  LAN,
  /**
   * The defaults for a cluster that spans regions, with round-trip times of up to a few hundred
   * milliseconds.
   */
  WAN,
  /** The defaults for test machines with a few slow, shared CPUs: long timeouts and small files. */
  CI
}
