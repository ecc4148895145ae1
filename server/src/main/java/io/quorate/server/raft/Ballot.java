package io.quorate.server.raft;

/**
 * Identifies one attempt to promote a node to primary, and the epoch (the new primary's tenure)
 * that the attempt starts. A member that has promised a ballot rejects all lower ballots, as in
 * Paxos.
 *
 * @param epoch the number of the new epoch, starting at 1
 * @param id a random UUID string, so that two attempts never share a ballot
 */
public record Ballot(long epoch, String id) {
  public static Ballot of(GroupSpec group) {
    return new Ballot(group.epoch(), group.epochId());
  }

  /** Returns whether a member that has promised this ballot may accept {@code other}. */
  public boolean accepts(Ballot other) {
    return QuorumRules.accepts(this, other);
  }
}
