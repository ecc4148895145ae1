package io.quorate.chaos;

/**
 * The JUnit tags that assign a test to a tier. A test has at most one of them, and a test without a
 * tag runs with {@code -Pintegration}. See docs/testing.md.
 */
final class Tier {
  /** Runs with {@code mvn verify}. Must not need root or any program besides the JDK. */
  static final String SMOKE = "smoke";

  /** Part of {@code -Pchaos}: elections, network faults, clocks and operator errors. */
  static final String CONSENSUS = "consensus";

  /** Part of {@code -Pchaos}: promotions and returning primaries. */
  static final String PRIMARY = "primary";

  /** Part of {@code -Pchaos}: power loss, disk faults, full syncs and memory limits. */
  static final String STORAGE = "storage";

  /** Part of {@code -Pchaos}: workloads under every nemesis, and injected bugs. */
  static final String NEMESIS = "nemesis";

  private Tier() {}
}
