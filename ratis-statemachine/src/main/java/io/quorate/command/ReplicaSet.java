package io.quorate.command;

import java.util.Set;

/**
 * Who belongs to a group, and how many of them must hold an entry before anybody applies it, so
 * that nobody sees or is told what may vanish with the one that leads.
 *
 * @param primary a peer id, one of the members; if they elect their leader, who founded the epoch
 * @param members peer ids
 * @param rule so many members, the primary included, have an entry on disk first; from 1 to all
 * @param mode as it is called: async, semi-sync or sync; with elections also consensus
 * @param syncQuorum replicas that mode sync waits for
 * @param forced members were given up that could not be asked
 * @param epoch in which this counts, from 1; the first entry of each later one with a primary says
 *     who belongs to it
 * @param elected the members elect their leader, and the rule is their majority
 */
public record ReplicaSet(
    String primary,
    Set<String> members,
    int rule,
    String mode,
    int syncQuorum,
    boolean forced,
    long epoch,
    boolean elected) {
  public ReplicaSet {
    members = Set.copyOf(members);
    if (!members.contains(primary)) {
      throw new InvalidCommandException("primary " + primary + " is not among " + members);
    }
    if (rule < 1 || rule > members.size()) {
      throw new InvalidCommandException(
          "rule " + rule + " cannot be met by " + members.size() + " members");
    }
  }

  /** In the first epoch. */
  public ReplicaSet(
      String primary, Set<String> members, int rule, String mode, int syncQuorum, boolean forced) {
    this(primary, members, rule, mode, syncQuorum, forced, 1);
  }

  /** With a primary that nobody elects. */
  public ReplicaSet(
      String primary,
      Set<String> members,
      int rule,
      String mode,
      int syncQuorum,
      boolean forced,
      long epoch) {
    this(primary, members, rule, mode, syncQuorum, forced, epoch, false);
  }

  /** Voters, any majority of whom decides. */
  public static ReplicaSet electing(
      String founder, Set<String> voters, boolean forced, long epoch) {
    return new ReplicaSet(
        founder, voters, voters.size() / 2 + 1, "consensus", 0, forced, epoch, true);
  }

  /** The same members and rule. */
  public ReplicaSet inMode(String word, int quorum) {
    return new ReplicaSet(primary, members, rule, word, quorum, forced, epoch, elected);
  }

  /** Members that its mode wants each write on; the rule is less while too few are there. */
  public int wanted() {
    return wanted(mode, syncQuorum, rule);
  }

  /**
   * Members, the primary included, that a mode wants each write on.
   *
   * @param otherwise for a mode that does not say: consensus
   */
  public static int wanted(String mode, int syncQuorum, int otherwise) {
    return switch (mode) {
      case "async" -> 1;
      case "semi-sync" -> 2;
      case "sync" -> 1 + syncQuorum;
      default -> otherwise;
    };
  }

  /** Whether the member may elect, or be elected: a primary does both alone. */
  public boolean hasVote(String member) {
    return elected ? members.contains(member) : primary.equals(member);
  }

  /** Whether it says the same, however it came about. */
  public boolean isLike(ReplicaSet other) {
    return primary.equals(other.primary)
        && members.equals(other.members)
        && rule == other.rule
        && mode.equals(other.mode)
        && syncQuorum == other.syncQuorum
        && epoch == other.epoch
        && elected == other.elected;
  }
}
