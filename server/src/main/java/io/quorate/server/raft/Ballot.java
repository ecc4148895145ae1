package io.quorate.server.raft;

/**
 * Names a take-over, and the epoch that it founds. Members promise themselves to one, and then take
 * part in nothing lower.
 *
 * @param epoch from 1
 * @param id UUID text, random: two take-overs never share a ballot
 */
public record Ballot(long epoch, String id) {
  public static Ballot of(GroupSpec group) {
    return new Ballot(group.epoch(), group.epochId());
  }

  /** Whether who is promised to this one may go on to another. */
  public boolean accepts(Ballot other) {
    return QuorumRules.accepts(this, other);
  }
}
