package io.quorate.chaos;

/**
 * The JUnit tags that assign a test to a tier. A test has at most one of them, apart from {@link
 * #SERIAL}, and a test without one runs with {@code -Pintegration}. See
 * docs/development/testing.md.
 */
public final class Tier {
  /**
   * The tag of tests that run with {@code mvn verify}. These tests must not need root or any
   * program besides the JDK.
   */
  static final String SMOKE = "smoke";

  /**
   * The tag of tests of elections, network faults, clock skew and operator errors. They run with
   * {@code -Pchaos}.
   */
  public static final String CONSENSUS = "consensus";

  /**
   * The tag of tests of promotions, of former primaries that rejoin, and of the migration guide.
   * They run with {@code -Pchaos}.
   */
  public static final String PRIMARY = "primary";

  /**
   * The tag of tests of power loss, disk faults, snapshot transfers and memory limits. They run
   * with {@code -Pchaos}.
   */
  public static final String STORAGE = "storage";

  /**
   * The tag of tests that run workloads under every nemesis or against injected bugs. They run with
   * {@code -Pchaos}.
   */
  static final String NEMESIS = "nemesis";

  /** The tag of the fault explorer's run with random plans. It runs with {@code -Pchaos}. */
  static final String EXPLORER = "explorer";

  /** The tag of the long tests of the etcd API. They run with {@code -Pchaos}. */
  public static final String ETCD = "etcd";

  /**
   * The tag of tests that must have the machine to themselves, because they use short election
   * timeouts or the production JVM options, check a time limit, or wait for a search index, which
   * is built at a low priority. Outside the chaos tier, all other classes run two at a time.
   */
  public static final String SERIAL = "serial";

  private Tier() {}
}
