package io.quorate.chaos.nemesis;

/**
 * What a fault takes out at most.
 *
 * @param silenced nodes that do not answer, or not one another, at the same time
 * @param deprived nodes that lose, for good, what they had acknowledged
 * @param minority as many nodes as a cluster can do without are silenced beside these
 */
public record FaultImpact(int silenced, int deprived, boolean minority) {
  /** A node is silent for a while and keeps everything. */
  public static final FaultImpact ONE = new FaultImpact(1, 0, false);

  /** The largest minority, one node of three and two of five. */
  public static final FaultImpact MINORITY = new FaultImpact(0, 0, true);

  /** Nobody is silent for longer than it takes to find another leader. */
  public static final FaultImpact NONE = new FaultImpact(0, 0, false);

  public static final FaultImpact ALL = new FaultImpact(Short.MAX_VALUE, 0, false);

  /** A node loses its data. */
  public static final FaultImpact DATA_OF_ONE = new FaultImpact(1, 1, false);

  public FaultImpact plus(FaultImpact other) {
    return new FaultImpact(
        silenced + other.silenced + (minority && other.minority ? 1 : 0),
        deprived + other.deprived,
        minority || other.minority);
  }

  /** Whether a majority of {@code nodes} can go on. */
  public boolean leavesMajority(int nodes) {
    return silenced <= (minority ? 0 : (nodes - 1) / 2);
  }

  /** Whether everything acknowledged is still on a node of every majority of {@code nodes}. */
  public boolean leavesData(int nodes) {
    return deprived <= (nodes - 1) / 2;
  }
}
