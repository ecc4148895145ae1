package io.quorate.server.cluster.election;

import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.LeaderHistory.WonElection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A fake of a node's observations of past leaders, which tests populate directly. */
public final class FakeElectionSignals implements ElectionObservations {
  private static final long MS = 1_000_000;

  private final TreeMap<Long, String> leaders = new TreeMap<>();
  public volatile WonElection won = new WonElection(0, LeaderTerm.UNKNOWN, 0, 0, 0, 0, -1);
  public volatile Optional<Stall> stall = Optional.empty();
  public volatile long unknownEntries;

  /** Records that the given node was the leader in the given Raft term. */
  public FakeElectionSignals withLeader(long term, String leader) {
    leaders.put(term, leader);
    return this;
  }

  /**
   * Records that this node won the term, with 310 ms to detect the failure, 20 ms for the election
   * and 40 ms to become ready.
   */
  public FakeElectionSignals withWonElection(long term, String self) {
    won = new WonElection(term, leaderBefore(term), 1000 * MS, 1310 * MS, 1330 * MS, 1370 * MS, 4);
    return withLeader(term, self);
  }

  @Override
  public void onReady() {}

  @Override
  public WonElection lastWonElection() {
    return won;
  }

  @Override
  public LeaderTerm leaderBefore(long term) {
    return Optional.ofNullable(leaders.lowerEntry(term))
        .map(entry -> new LeaderTerm(entry.getKey(), entry.getValue()))
        .orElse(LeaderTerm.UNKNOWN);
  }

  @Override
  public List<LeaderTerm> leadersBetween(long after, long before) {
    Stream<Map.Entry<Long, String>> entries =
        leaders.entrySet().stream()
            .filter(entry -> entry.getKey() > after && entry.getKey() < before);
    return entries.map(entry -> new LeaderTerm(entry.getKey(), entry.getValue())).toList();
  }

  @Override
  public void addReportedLeader(LeaderTerm led) {
    leaders.putIfAbsent(led.term(), led.leader());
  }

  @Override
  public Optional<Stall> stallInTerm(long term) {
    return stall;
  }

  @Override
  public long unknownEntries() {
    return unknownEntries;
  }
}
