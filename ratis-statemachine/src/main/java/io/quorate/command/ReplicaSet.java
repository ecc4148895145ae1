package io.quorate.command;

import java.util.Set;

/**
 * The in-sync set of a group and its write quorum. An entry is applied only after the write quorum
 * has stored it, so clients never read, or get an acknowledgment for, a write that the quorum does
 * not have.
 *
 * <p>The component names are stored as JSON field names and must not change.
 *
 * @param primary the peer ID of the primary, which must be a member; if the leader is elected, the
 *     member that started the epoch
 * @param members the peer IDs of the members
 * @param writeQuorum the write quorum: how many members, including the primary, must persist an
 *     entry before it is applied; from 1 to the number of members
 * @param mode the name of the replication mode: async, semi-sync or sync, or also consensus if the
 *     leader is elected
 * @param syncQuorum the number of replicas that sync mode waits for
 * @param forced whether members that could not be reached were dropped by force
 * @param epoch the epoch to which this set applies, starting at 1; every later epoch that has a
 *     primary defines its members in its first entry
 * @param elected whether the members elect their leader, in which case the write quorum is a
 *     majority
 */
public record ReplicaSet(
    String primary,
    Set<String> members,
    int writeQuorum,
    String mode,
    int syncQuorum,
    boolean forced,
    long epoch,
    boolean elected) {
  public ReplicaSet {
    members = Set.copyOf(members);
    if (!members.contains(primary)) {
      throw new InvalidCommandException(
          "primary " + primary + " is not one of the members " + members);
    }
    if (writeQuorum < 1 || writeQuorum > members.size()) {
      throw new InvalidCommandException(
          "write quorum " + writeQuorum + " cannot be met by " + members.size() + " members");
    }
  }

  /** Creates an in-sync replica set for epoch 1, the tenure of the cluster's first primary. */
  public ReplicaSet(
      String primary,
      Set<String> members,
      int writeQuorum,
      String mode,
      int syncQuorum,
      boolean forced) {
    this(primary, members, writeQuorum, mode, syncQuorum, forced, 1);
  }

  /**
   * Creates a set of in-sync replicas for a cluster whose primary is appointed rather than elected.
   */
  public ReplicaSet(
      String primary,
      Set<String> members,
      int writeQuorum,
      String mode,
      int syncQuorum,
      boolean forced,
      long epoch) {
    this(primary, members, writeQuorum, mode, syncQuorum, forced, epoch, false);
  }

  /** Returns a set of voters that elect their leader and commit by majority. */
  public static ReplicaSet ofVoters(
      String firstLeader, Set<String> voters, boolean forced, long epoch) {
    return new ReplicaSet(
        firstLeader, voters, voters.size() / 2 + 1, "consensus", 0, forced, epoch, true);
  }

  /**
   * Returns a copy with a different replication mode and a different number of replicas for sync
   * mode to wait for. The members and the current write quorum are unchanged.
   */
  public ReplicaSet withMode(String newMode, int newSyncQuorum) {
    return new ReplicaSet(
        primary, members, writeQuorum, newMode, newSyncQuorum, forced, epoch, elected);
  }

  /**
   * Returns the number of members that should store each write in the current replication mode. The
   * actual write quorum may be lower while too few members are available.
   */
  public int desiredQuorum() {
    return desiredQuorum(mode, syncQuorum, writeQuorum);
  }

  /**
   * Returns the number of members, including the primary, that should store each write in the given
   * replication mode.
   *
   * @param fallback the number to return for consensus mode, which has no fixed write quorum
   */
  public static int desiredQuorum(String mode, int syncQuorum, int fallback) {
    return switch (mode) {
      case "async" -> 1;
      case "semi-sync" -> 2;
      case "sync" -> 1 + syncQuorum;
      default -> fallback;
    };
  }

  /**
   * Returns whether the member is a Raft voter. If the primary is designated rather than elected,
   * it is the only voter.
   */
  public boolean hasVote(String member) {
    return elected ? members.contains(member) : primary.equals(member);
  }

  /**
   * Returns whether the two replica sets are equal apart from the {@code forced} flag. That flag
   * only records whether unreachable members were removed by force.
   */
  public boolean isEquivalentTo(ReplicaSet other) {
    return primary.equals(other.primary)
        && members.equals(other.members)
        && writeQuorum == other.writeQuorum
        && mode.equals(other.mode)
        && syncQuorum == other.syncQuorum
        && epoch == other.epoch
        && elected == other.elected;
  }
}
