package io.quorate.server.cluster.election;

import io.quorate.cluster.TermHistory;
import io.quorate.command.ClusterCodec;
import io.quorate.command.Command.RecordElection;
import io.quorate.command.ElectionDetails;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.v1.Election;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.ClusterRegistry;
import io.quorate.server.cluster.Proposals;
import io.quorate.server.cluster.membership.Reconfiguration;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.LeaderHistory.Change;
import io.quorate.server.raft.LeaderHistory.Led;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import io.quorate.text.Terms;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * As a new leader, logs why and how leadership changed, for each term that has no record yet, also
 * those of other leaders; and amends that when a former leader tells what it measured itself. What
 * this node could not log while it led is {@linkplain #unrecorded kept} for the next leader. A
 * second record of a term replaces the first.
 */
public final class ElectionRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionRecorder.class);

  /** An announcement travels another way than votes and may be a moment later. */
  private static final Duration GRACE = Duration.ofMillis(200);

  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** As far back as a former leader's word may concern. */
  private static final int AMENDABLE = 64;

  /** How long a listing waits for the record of the current term. */
  private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(1);

  private static final int MAX_LISTED = 1000;
  private static final int LISTED = 20;

  private final Replicator replicator;
  private final ClusterRegistry registry;
  private final Proposals proposals;
  private final ElectionSignals signals;
  private final LeadershipIntents intents;
  private final FailureReports testimonies;
  private final InstantSource wall;
  private final Executor threads;

  /** Of elections that this node won, by term. */
  private final ConcurrentSkipListMap<Long, RecordElection> unrecorded =
      new ConcurrentSkipListMap<>();

  /** When this node last became the leader, in epoch milliseconds; 0 if it never has. */
  private volatile long electedAtMs;

  /** {@code threads} may block. */
  public ElectionRecorder(
      Replicator replicator,
      ClusterRegistry registry,
      Proposals proposals,
      ElectionSignals signals,
      LeadershipIntents intents,
      FailureReports testimonies,
      InstantSource wall,
      Executor threads) {
    this.replicator = replicator;
    this.registry = registry;
    this.proposals = proposals;
    this.signals = signals;
    this.intents = intents;
    this.testimonies = testimonies;
    this.wall = wall;
    this.threads = threads;
  }

  public void start() {
    new LeaderTermListener(
            replicator,
            term -> {
              long now = wall.millis();
              electedAtMs = now;
              threads.execute(() -> record(term, now));
            })
        .start();
  }

  /**
   * Tries until it is logged, another leads, or the time is over: the record is wanted, not worth
   * more.
   */
  private void record(long term, long wallMs) {
    Deadline deadline = Deadline.after(LIMIT);
    Led heard = signals.before(term);
    // Now: what ails the leader before may be over in a moment.
    CompletableFuture<FailureReport> asked =
        CompletableFuture.supplyAsync(() -> testimonies.of(heard, term), threads);
    if (!heard.leader().isEmpty() && !heard.leader().equals(replicator.self())) {
      Waits.until(() -> intents.ending(heard.term(), term).isPresent(), Deadline.after(GRACE));
    }
    FailureReport testimony = asked.join();
    Led former = signals.before(term); // the voters may have told of a later one
    RecordElection election =
        describe(
            former, term, wallMs, former.equals(heard) ? testimony : testimonies.of(former, term));
    LOG.info("{} leads in {}: {}", election.to(), Terms.format(term), election.cause());
    unrecorded.put(term, election);
    if (unrecorded.size() > AMENDABLE) {
      unrecorded.pollFirstEntry();
    }
    log(election, term, deadline);
    recordMissed(term, deadline);
  }

  /** Of leaders before that recorded nothing themselves. */
  private void recordMissed(long term, Deadline deadline) {
    List<RecordElection> recorded = registry.elections(MAX_LISTED);
    Set<Long> terms = recorded.stream().map(RecordElection::term).collect(Collectors.toSet());
    List<RecordElection> missed = new ArrayList<>();
    for (Led led : signals.between(0, term)) {
      if (!terms.contains(led.term())) {
        RecordElection own = unrecorded.get(led.term());
        missed.add(own == null ? describeUnrecorded(led, recorded) : own);
      }
    }
    missed.forEach(election -> log(election, term, deadline));
    correctNext(missed);
  }

  private void log(RecordElection election, long term, Deadline deadline) {
    Waits.until(() -> isLogged(election) || !isStillLeading(term), deadline);
  }

  /**
   * Whoever recorded the change after one that was missed did not know of that leader if it names
   * the one before.
   */
  private void correctNext(List<RecordElection> missed) {
    for (RecordElection election : missed) {
      List<RecordElection> all = registry.elections(MAX_LISTED);
      String before = ElectionAmendment.leaderBefore(all, election.term());
      ElectionAmendment.next(all, election.term())
          .filter(next -> !next.from().equals(election.to()) && next.from().equals(before))
          .ifPresent(next -> isLogged(ElectionAmendment.follows(next, election.to())));
    }
  }

  /**
   * What this node could not log of elections that it won: for the next leader, by {@link
   * FormerLeaderReporter}.
   */
  List<RecordElection> unrecorded() {
    return List.copyOf(unrecorded.values());
  }

  /** The next leader has them. */
  void handedOver(List<RecordElection> elections) {
    elections.forEach(election -> unrecorded.remove(election.term(), election));
  }

  private RecordElection describe(Led former, long term, long wallMs, FailureReport testimony) {
    Change won = signals.won();
    boolean mine = won.term() == term;
    long heard = mine ? won.lastHeardNanos() : 0;
    long candidate = mine ? won.candidateSinceNanos() : 0;
    long detectedMs = millis(heard, candidate);
    ElectionCause cause = cause(former, term, detectedMs, testimony);
    return record(
        new Led(term, replicator.self()),
        former,
        cause,
        wallMs,
        detectedMs,
        millis(candidate, mine ? won.electedNanos() : 0),
        millis(heard, mine ? won.readyNanos() : 0),
        testimony.votes(),
        mine ? won.inheritedEntries() : -1);
  }

  /** Of a leader that was heard of and that has recorded nothing itself. */
  private RecordElection describeUnrecorded(Led led, List<RecordElection> recorded) {
    // When it was is not known, but that it was before the next one.
    long wallMs =
        ElectionAmendment.next(recorded, led.term())
            .map(RecordElection::wallMs)
            .orElse(electedAtMs == 0 ? wall.millis() : electedAtMs);
    Led former = signals.before(led.term());
    ElectionCause cause = cause(former, led.term(), -1, testimonies.of(former, led.term()));
    String ended =
        cause.cause()
            + "; "
            + replicator.membership().nameOf(led.leader())
            + " lost leadership before it recorded this";
    return record(
        led,
        former,
        new ElectionCause(cause.trigger(), cause.kind(), ended),
        wallMs,
        -1,
        -1,
        -1,
        0,
        -1);
  }

  private ElectionCause cause(Led former, long term, long silenceMs, FailureReport testimony) {
    long epoch = TermHistory.epochOf(term);
    if (epoch > 1
        && registry.elections(MAX_LISTED).stream()
            .noneMatch(past -> past.term() < term && TermHistory.epochOf(past.term()) == epoch)) {
      return ElectionCause.promotion(epoch);
    }
    return ElectionCause.of(
        new ElectionCause.Scene(
            replicator.self(),
            registry.elections(MAX_LISTED).stream().allMatch(past -> past.term() >= term),
            former,
            intents.ending(former.term(), term),
            silenceMs,
            testimony,
            former.leader().equals(replicator.self())
                ? signals.ailment(former.term())
                : Optional.empty(),
            replicator.membership()));
  }

  private RecordElection record(
      Led led,
      Led former,
      ElectionCause cause,
      long wallMs,
      long detectedMs,
      long electedMs,
      long unavailableMs,
      int votes,
      long inheritedEntries) {
    Membership membership = replicator.membership();
    return new RecordElection(
        wallMs,
        led.term(),
        former.leader().isEmpty() ? lastRecorded(led.term()) : membership.nameOf(former.leader()),
        membership.nameOf(led.leader()),
        cause.trigger(),
        cause.cause(),
        detectedMs,
        electedMs,
        unavailableMs,
        new ElectionDetails(cause.kind(), votes, inheritedEntries, -1, false));
  }

  /** Whoever led last as far as the record knows: all nodes were restarted since. */
  private String lastRecorded(long beforeTerm) {
    return ElectionAmendment.leaderBefore(registry.elections(MAX_LISTED), beforeTerm);
  }

  /** Of instants that were not seen: -1. */
  private static long millis(long fromNanos, long toNanos) {
    return fromNanos == 0 || toNanos == 0 ? -1 : Math.max(0, (toNanos - fromNanos) / 1_000_000);
  }

  /**
   * A leader that was replaced tells what it measured of itself. Fails with UNAVAILABLE while the
   * change is not recorded: tell again.
   */
  public CompletableFuture<Void> amend(FormerLeader leader) {
    return CompletableFuture.runAsync(() -> amendNow(leader), threads);
  }

  private void amendNow(FormerLeader leader) {
    Reconfiguration.requireLeader(replicator);
    leader.getUnrecordedList().stream().map(ClusterCodec::decode).forEach(this::recordForWinner);
    leader.getLedList().forEach(led -> signals.told(new Led(led.getTerm(), led.getNodeId())));
    recordMissed(replicator.leadership().term(), Deadline.after(Deadline.DEFAULT));
    RecordElection election =
        ElectionAmendment.concerned(registry.elections(AMENDABLE), leader)
            .orElseThrow(
                () -> RequestException.unavailable("the change of leader is not recorded yet"));
    if (election.account().reported()
        || !election.from().equals(replicator.membership().nameOf(leader.getNodeId()))) {
      return;
    }
    RecordElection amended = ElectionAmendment.of(election, leader);
    LOG.info("cause of the election in {}: {}", Terms.format(amended.term()), amended.cause());
    Waits.result(
        proposals.propose(amended),
        Deadline.after(Deadline.DEFAULT),
        Outcome.UNKNOWN,
        "amending the record of an election");
  }

  /** The winner measured its own election; others can only say that there was one. */
  private void recordForWinner(RecordElection election) {
    boolean known =
        registry.elections(MAX_LISTED).stream()
            .filter(record -> record.term() == election.term())
            .anyMatch(record -> record.unavailableMs() >= 0 || election.unavailableMs() < 0);
    if (!known) {
      if (!isLogged(election)) {
        throw RequestException.unavailable("the election could not be recorded");
      }
      correctNext(List.of(election));
    }
  }

  private boolean isLogged(RecordElection election) {
    try {
      Waits.result(
          proposals.propose(election),
          Deadline.after(Deadline.DEFAULT),
          Outcome.UNKNOWN,
          "recording the election");
      unrecorded.remove(election.term());
      return true;
    } catch (RequestException e) {
      LOG.debug("The election is not recorded: {}", e.getMessage());
      return false;
    }
  }

  private boolean isStillLeading(long term) {
    Leadership now = replicator.leadership();
    return now.leads() && now.term() == term;
  }

  private boolean isCurrentTermRecorded() {
    Leadership now = replicator.leadership();
    return now.leader().isEmpty()
        || registry.elections(1).stream().anyMatch(newest -> newest.term() >= now.term());
  }

  /**
   * Returns the recorded elections, newest first. A new leader records its election after it starts
   * to serve, so this method blocks for up to a second until that record arrives.
   *
   * @param limit at most 1000; 0 means 20
   */
  public ElectionList elections(int limit) {
    Waits.until(this::isCurrentTermRecorded, Deadline.after(RECORD_TIMEOUT));
    int count = limit <= 0 ? LISTED : Math.min(limit, MAX_LISTED);
    ElectionList.Builder list = ElectionList.newBuilder();
    for (RecordElection election : registry.elections(count)) {
      list.addElections(
          Election.newBuilder()
              .setTimeMs(election.wallMs())
              .setTerm(election.term())
              .setFrom(election.from())
              .setTo(election.to())
              .setTrigger(election.trigger())
              .setCause(election.cause())
              .setDetectedMs(election.detectedMs())
              .setElectedMs(election.electedMs())
              .setUnavailableMs(election.unavailableMs())
              .setKind(election.account().kind())
              .setVotes(election.account().votes())
              .setInheritedEntries(election.account().inheritedEntries())
              .setUnknownEntries(election.account().unknownEntries())
              .setReported(election.account().reported()));
    }
    return list.build();
  }
}
