package io.quorate.chaos.nemesis;

/**
 * The worst-case effect of a fault on a cluster.
 *
 * @param unavailable the number of nodes that are unresponsive or partitioned at the same time
 * @param losingData the number of nodes that permanently lose data that they had acknowledged
 * @param minority whether the fault also makes the largest possible minority unavailable, such as
 *     two of five nodes
 */
public record FaultImpact(int unavailable, int losingData, boolean minority) {
  /** The impact of a fault that makes one node temporarily unavailable without losing its data. */
  public static final FaultImpact ONE = new FaultImpact(1, 0, false);

  /**
   * The impact of a fault that makes as many nodes unavailable as the cluster can tolerate: one of
   * three, or two of five.
   */
  public static final FaultImpact MINORITY = new FaultImpact(0, 0, true);

  /**
   * The impact of a fault that makes no node unavailable for longer than a leader election takes.
   */
  public static final FaultImpact NONE = new FaultImpact(0, 0, false);

  public static final FaultImpact ALL = new FaultImpact(Short.MAX_VALUE, 0, false);

  /** The impact of a fault that makes one node unavailable and destroys its data. */
  public static final FaultImpact ONE_WITH_DATA_LOSS = new FaultImpact(1, 1, false);

  public FaultImpact plus(FaultImpact other) {
    return new FaultImpact(
        unavailable + other.unavailable + (minority && other.minority ? 1 : 0),
        losingData + other.losingData,
        minority || other.minority);
  }

  /** Returns whether a majority of a cluster of {@code nodes} nodes remains available. */
  public boolean preservesMajority(int nodes) {
    return unavailable <= (minority ? 0 : (nodes - 1) / 2);
  }

  /**
   * Returns whether acknowledged writes survive this fault in a cluster of the given size. They
   * survive if every majority still includes a node that has all of them.
   */
  public boolean preservesData(int nodes) {
    return losingData <= (nodes - 1) / 2;
  }
}
