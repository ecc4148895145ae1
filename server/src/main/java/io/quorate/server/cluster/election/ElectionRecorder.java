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
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.LeaderHistory.WonElection;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the cause and timing of every leader change in the replicated log. Thread-safe.
 *
 * <p>A new leader records its own election, and any earlier election that has no record yet. It
 * amends a record when the former leader reports its own diagnosis; a second record for a term
 * replaces the first. Records that this node could not commit while it was the leader are
 * {@linkplain #unrecorded kept} for the next leader.
 */
public final class ElectionRecorder {
  private static final Duration CONTACT_SKEW = Duration.ofMillis(80);
  private static final Logger LOG = LoggerFactory.getLogger(ElectionRecorder.class);

  /**
   * How long a new leader waits for the previous leader's message announcing a leadership transfer.
   * The message uses a different connection than the votes, so it may arrive just after the
   * election.
   */
  private static final Duration ANNOUNCEMENT_GRACE = Duration.ofMillis(200);

  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The number of recent election records that can still be updated when a former leader reports
   * why it lost leadership.
   */
  private static final int MAX_AMENDABLE = 64;

  /**
   * How long a request for the election history waits for the current term's election to be
   * recorded.
   */
  private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(1);

  private static final int MAX_LISTED = 1000;
  private static final int DEFAULT_LISTED = 20;

  private final Replicator replicator;
  private final ClusterRegistry registry;
  private final CommandProposer proposals;
  private final ElectionObservations signals;
  private final StepDownAnnouncements intents;
  private final LeaderFailureReport.Collector failureReports;
  private final InstantSource wallClock;
  private final Executor threads;

  /**
   * The election history records that this node created as the winner but has not yet committed to
   * the log, keyed by term.
   */
  private final ConcurrentSkipListMap<Long, RecordElection> unrecorded =
      new ConcurrentSkipListMap<>();

  private final AtomicLong lastLedTerm = new AtomicLong();

  /** When this node last became the leader, in epoch milliseconds; 0 if it never has. */
  private volatile long electedAtMs;

  /**
   * Creates a recorder of leader elections, which does nothing until it is started.
   *
   * @param threads an executor whose tasks may block
   */
  public ElectionRecorder(
      Replicator replicator,
      ClusterRegistry registry,
      CommandProposer proposals,
      ElectionObservations signals,
      StepDownAnnouncements intents,
      LeaderFailureReport.Collector failureReports,
      InstantSource wallClock,
      Executor threads) {
    this.replicator = replicator;
    this.registry = registry;
    this.proposals = proposals;
    this.signals = signals;
    this.intents = intents;
    this.failureReports = failureReports;
    this.wallClock = wallClock;
    this.threads = threads;
  }

  public void start() {
    replicator.onLeadershipChange(this::recordIfElected);
    recordIfElected();
  }

  /** Starts recording once for each term in which this node becomes ready as the leader. */
  private void recordIfElected() {
    Leadership leadership = replicator.leadership();
    long term = leadership.term();
    if (leadership.ready() && lastLedTerm.getAndAccumulate(term, Math::max) < term) {
      long now = wallClock.millis();
      electedAtMs = now;
      signals.onReady();
      threads.execute(() -> record(term, now));
    }
  }

  /**
   * Records the election that this node won. Recording is best effort: the method retries until the
   * record is committed, this node loses leadership, or the timeout expires.
   */
  private void record(long term, long wallMs) {
    Deadline deadline = Deadline.after(COMMIT_TIMEOUT);
    LeaderTerm knownLeader = signals.leaderBefore(term);
    // Ask the voters about the previous leader immediately, because its failure may be brief and
    // no longer observable later.
    CompletableFuture<LeaderFailureReport> pendingReport =
        CompletableFuture.supplyAsync(() -> failureReports.collect(knownLeader, term), threads);
    if (!knownLeader.leader().isEmpty() && !knownLeader.leader().equals(replicator.self())) {
      BlockingWaits.until(
          () -> intents.announcementBefore(knownLeader.term(), term).isPresent(),
          Deadline.after(ANNOUNCEMENT_GRACE));
    }
    LeaderFailureReport report = pendingReport.join();
    // Look up the previous leader again, because the voters' responses may have revealed a more
    // recent one.
    LeaderTerm former = signals.leaderBefore(term);
    RecordElection election =
        describe(
            former,
            term,
            wallMs,
            former.equals(knownLeader) ? report : failureReports.collect(former, term));
    LOG.info(
        "{} became the leader in {}: {}", election.to(), TermFormat.format(term), election.cause());
    unrecorded.put(term, election);
    if (unrecorded.size() > MAX_AMENDABLE) {
      unrecorded.pollFirstEntry();
    }
    commitWithRetries(election, term, deadline);
    recordMissed(term, deadline);
  }

  /**
   * Adds election history records for earlier leaders that lost leadership before they could record
   * their own election.
   */
  private void recordMissed(long term, Deadline deadline) {
    List<RecordElection> recorded = registry.elections(MAX_LISTED);
    Set<Long> terms = recorded.stream().map(RecordElection::term).collect(Collectors.toSet());
    List<RecordElection> missed = new ArrayList<>();
    for (LeaderTerm led : signals.leadersBetween(0, term)) {
      if (!terms.contains(led.term())) {
        RecordElection own = unrecorded.get(led.term());
        missed.add(own == null ? describeUnrecorded(led, recorded) : own);
      }
    }
    missed.forEach(election -> commitWithRetries(election, term, deadline));
    correctNext(missed);
  }

  private void commitWithRetries(RecordElection election, long term, Deadline deadline) {
    BlockingWaits.until(() -> tryCommit(election) || !isStillLeading(term), deadline);
  }

  /**
   * Corrects the election history after missing records have been inserted. The record that follows
   * an inserted one may name the wrong previous leader, because its author never learned of the
   * missing election.
   */
  private void correctNext(List<RecordElection> missed) {
    for (RecordElection election : missed) {
      List<RecordElection> all = registry.elections(MAX_LISTED);
      String before = ElectionHistoryCorrections.leaderBefore(all, election.term());
      ElectionHistoryCorrections.next(all, election.term())
          .filter(next -> !next.from().equals(election.to()) && next.from().equals(before))
          .ifPresent(next ->
              tryCommit(ElectionHistoryCorrections.withPreviousLeader(next, election.to())));
    }
  }

  /**
   * Returns the records of elections that this node won but could not commit. {@link
   * LeadershipLossReporter} sends them to the next leader.
   */
  List<RecordElection> unrecorded() {
    return List.copyOf(unrecorded.values());
  }

  /**
   * Discards this node's uncommitted election records once they have been delivered to the next
   * leader.
   */
  void onDelivered(List<RecordElection> elections) {
    elections.forEach(election -> unrecorded.remove(election.term(), election));
  }

  private RecordElection describe(
      LeaderTerm former, long term, long wallMs, LeaderFailureReport report) {
    WonElection won = signals.lastWonElection();
    boolean measured = won.term() == term;
    long lastContactNanos = measured ? won.lastContactNanos() : 0;
    long candidate = measured ? won.candidateSinceNanos() : 0;
    long start = measured ? outageStartNanos(won, former, report) : 0;
    LeaderTerm led = new LeaderTerm(term, replicator.self());
    ElectionCause cause = cause(former, led, millis(lastContactNanos, candidate), report);
    // A node that was cut off may have been a candidate long before the outage.
    if (start != 0 && start - candidate > 0) {
      candidate = start;
    }
    return record(
        led,
        former,
        cause,
        wallMs,
        millis(start, candidate),
        millis(candidate, measured ? won.electedNanos() : 0),
        millis(start, measured ? won.readyNanos() : 0),
        report.votes(),
        measured ? won.inheritedEntries() : -1);
  }

  /** Returns when the outage that an election ended began, or 0 if that is unknown. */
  private long outageStartNanos(WonElection won, LeaderTerm former, LeaderFailureReport report) {
    long own = won.lastContactNanos();
    OptionalLong announced = intents.stoppedServingNanos(former.term());
    if (own != 0 && announced.isPresent()) {
      // An announcement is ignored if it arrived after the election had started.
      long nanos = announced.getAsLong();
      return won.candidateSinceNanos() - nanos >= 0 ? nanos : own;
    }
    long lastWorkingTerm =
        registry.elections(MAX_AMENDABLE).stream()
            .filter(past -> past.term() < won.term() && past.electedMs() >= 0)
            .mapToLong(RecordElection::term)
            .max()
            .orElse(0);
    long start = report.outageStartNanos(lastWorkingTerm).orElse(own);
    // Followers receive their last heartbeats at slightly different times. That must not make the
    // detection look faster than the election timeout.
    long tolerance = Math.max(CONTACT_SKEW.toNanos(), (won.candidateSinceNanos() - own) / 10);
    return own != 0 && start - own > 0 && start - own < tolerance ? own : start;
  }

  /**
   * Builds a record for an earlier leader that is known to have been elected but did not record its
   * election.
   */
  private RecordElection describeUnrecorded(LeaderTerm led, List<RecordElection> recorded) {
    // The exact time is unknown, so use the time of the next election as an upper bound.
    long wallMs =
        ElectionHistoryCorrections.next(recorded, led.term())
            .map(RecordElection::wallMs)
            .orElse(electedAtMs == 0 ? wallClock.millis() : electedAtMs);
    LeaderTerm former = signals.leaderBefore(led.term());
    ElectionCause cause = cause(former, led, -1, failureReports.collect(former, led.term()));
    String explanation =
        cause.cause()
            + "; "
            + replicator.membership().nameOf(led.leader())
            + " lost leadership before it could record this election";
    return record(
        led,
        former,
        new ElectionCause(cause.trigger(), cause.kind(), explanation),
        wallMs,
        -1,
        -1,
        -1,
        0,
        -1);
  }

  private ElectionCause cause(
      LeaderTerm former, LeaderTerm led, long silenceMs, LeaderFailureReport report) {
    long term = led.term();
    long epoch = TermHistory.epochOf(term);
    if (epoch > 1
        && registry.elections(MAX_LISTED).stream()
            .noneMatch(past -> past.term() < term && TermHistory.epochOf(past.term()) == epoch)) {
      GroupSpec group = replicator.origin();
      return ElectionCause.newEpoch(epoch, group.epoch() == epoch ? group.history() : null);
    }
    return ElectionCause.of(
        new ElectionCause.Context(
            led.leader(),
            registry.elections(MAX_LISTED).stream().allMatch(past -> past.term() >= term),
            former,
            intents.announcementBefore(former.term(), term),
            silenceMs,
            report,
            former.leader().equals(replicator.self())
                ? signals.stallInTerm(former.term())
                : Optional.empty(),
            replicator.membership()));
  }

  private RecordElection record(
      LeaderTerm led,
      LeaderTerm former,
      ElectionCause cause,
      long wallMs,
      long detectedMs,
      long electedMs,
      long unavailableMs,
      int votes,
      long inheritedEntries) {
    Membership membership = replicator.membership();
    Predecessor predecessor =
        Predecessor.of(
            led, former, replicator.origin().history(), registry.elections(MAX_LISTED), membership);
    return new RecordElection(
        wallMs,
        led.term(),
        predecessor.name(),
        membership.nameOf(led.leader()),
        cause.trigger(),
        cause.cause() + predecessor.caveat(),
        detectedMs,
        electedMs,
        unavailableMs,
        new ElectionDetails(cause.kind(), votes, inheritedEntries, -1, false));
  }

  /**
   * Returns the milliseconds between two instants. Returns -1 if either argument is 0, which stands
   * for an event that was not observed.
   */
  private static long millis(long fromNanos, long toNanos) {
    return fromNanos == 0 || toNanos == 0 ? -1 : Math.max(0, (toNanos - fromNanos) / 1_000_000);
  }

  /**
   * Updates an election record with the former leader's explanation of why it lost leadership. The
   * future fails with {@code UNAVAILABLE} if the election has not been recorded yet, in which case
   * the former leader should retry.
   */
  public CompletableFuture<Void> amend(FormerLeader leader) {
    return CompletableFuture.runAsync(() -> amendNow(leader), threads);
  }

  private void amendNow(FormerLeader leader) {
    MembershipChanger.requireLeader(replicator);
    leader.getUnrecordedList().stream().map(ClusterCodec::decode).forEach(this::recordForWinner);
    leader
        .getTermLeadersList()
        .forEach(led -> signals.addReportedLeader(new LeaderTerm(led.getTerm(), led.getNodeId())));
    recordMissed(replicator.leadership().term(), Deadline.after(Deadline.DEFAULT));
    RecordElection election =
        ElectionHistoryCorrections.electionReplacing(registry.elections(MAX_AMENDABLE), leader)
            .orElseThrow(
                () -> RequestException.unavailable("the leader change has not been recorded yet"));
    if (election.details().reported()
        || !election.from().equals(replicator.membership().nameOf(leader.getNodeId()))) {
      return;
    }
    RecordElection amended = ElectionHistoryCorrections.of(election, leader);
    LOG.info("cause of the election in {}: {}", TermFormat.format(amended.term()), amended.cause());
    BlockingWaits.result(
        proposals.propose(amended),
        Deadline.after(Deadline.DEFAULT),
        Outcome.UNKNOWN,
        "amending an election record");
  }

  /**
   * Commits an election history record on behalf of the node that won that election. An existing
   * record is replaced only if the new one adds the election's timings, which only the winner can
   * measure.
   */
  private void recordForWinner(RecordElection election) {
    boolean known =
        registry.elections(MAX_LISTED).stream()
            .filter(record -> record.term() == election.term())
            .anyMatch(record -> record.unavailableMs() >= 0 || election.unavailableMs() < 0);
    if (!known) {
      if (!tryCommit(election)) {
        throw RequestException.unavailable("the election could not be recorded");
      }
      correctNext(List.of(election));
    }
  }

  private boolean tryCommit(RecordElection election) {
    try {
      BlockingWaits.result(
          proposals.propose(election),
          Deadline.after(Deadline.DEFAULT),
          Outcome.UNKNOWN,
          "recording the election");
      unrecorded.remove(election.term());
      return true;
    } catch (RequestException e) {
      LOG.debug("failed to record the election: {}", e.getMessage());
      return false;
    }
  }

  private boolean isStillLeading(long term) {
    Leadership now = replicator.leadership();
    return now.isLeader() && now.term() == term;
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
    BlockingWaits.until(this::isCurrentTermRecorded, Deadline.after(RECORD_TIMEOUT));
    return list(registry, limit);
  }

  /**
   * Returns the elections in a node's local state, newest first.
   *
   * @param limit at most 1000; 0 means 20
   */
  public static ElectionList list(ClusterRegistry registry, int limit) {
    int count = limit <= 0 ? DEFAULT_LISTED : Math.min(limit, MAX_LISTED);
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
              .setKind(election.details().kind())
              .setVotes(election.details().votes())
              .setInheritedEntries(election.details().inheritedEntries())
              .setUnknownEntries(election.details().unknownEntries())
              .setReported(election.details().reported()));
    }
    return list.build();
  }
}
