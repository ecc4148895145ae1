package io.quorate.server.ratis;

import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.PauseMonitor;
import io.quorate.server.concurrent.PauseMonitor.ProcessPause;
import io.quorate.server.concurrent.TimeInterval;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.raft.ElectionTimeout.Reason;
import io.quorate.server.raft.LeaderContacts;
import io.quorate.server.raft.LeaderHistory;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.FirstElection;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leaders and elections that this node observes, and adapts its election timeouts.
 * Polled by one thread; any thread may read the results.
 */
public final class ElectionMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionMonitor.class);

  private static final long JVM_START_NANOS =
      System.nanoTime()
          - TimeUnit.MILLISECONDS.toNanos(ManagementFactory.getRuntimeMXBean().getUptime());

  /** The ratio of the first leader's grace period to the limit of the election timeouts. */
  private static final int GRACE_FACTOR = 3;

  private final LocalRaftMember division;
  private final RaftLogProgress log;
  private final boolean witness;
  private final RaftSettings settings;
  private final LeaderHistory history;
  private final LeaderContacts contacts = new LeaderContacts();
  private final CheckQuorum checkQuorum;
  private final VoteRecorder votes = new VoteRecorder();
  private final AdaptiveElectionTimeout timeout;
  private final FirstLeaderGrace grace;
  private final PauseMonitor pauses;

  /** Whether this node should let other nodes start an election first. */
  private volatile boolean defersToOthers;

  private volatile Deadline campaignAfter = Deadline.after(Duration.ZERO);

  /** Accessed only by the polling thread. */
  private boolean wasExtended;

  /**
   * Creates the monitor, which must be closed.
   *
   * @param onQuorumChange the callback to run when the local leader loses or regains contact with
   *     the majority
   */
  ElectionMonitor(
      LocalRaftMember division,
      RaftLogProgress log,
      HighWatermark highWatermark,
      RaftSettings settings,
      boolean witness,
      Runnable onQuorumChange) {
    this.division = division;
    this.log = log;
    this.witness = witness;
    this.settings = settings;
    this.history =
        new LeaderHistory(
            division.self(),
            division::sinceLeaderContact,
            () -> Math.max(0, division.lastIndex() - highWatermark.commitIndex()),
            System::nanoTime);
    this.checkQuorum = new CheckQuorum(this::onLateMajority, onQuorumChange);
    this.timeout =
        new AdaptiveElectionTimeout(
            settings.electionTimeout(),
            settings.electionTimeoutLimit(),
            settings.heartbeatInterval(),
            JVM_START_NANOS);
    Duration limit = settings.electionTimeoutLimit();
    boolean fixed = limit.equals(settings.electionTimeoutMax());
    this.grace =
        new FirstLeaderGrace(
            fixed ? Duration.ZERO : limit.multipliedBy(GRACE_FACTOR), votes::votedFor);
    this.pauses = PauseMonitor.start(settings.electionTimeoutMin().dividedBy(2), this::onPause);
  }

  private void onPause(ProcessPause pause) {
    timeout.onDelay(
        pause.delay(),
        pause.isGarbageCollection() ? Reason.GARBAGE_COLLECTION : Reason.SCHEDULING_DELAY,
        pause.interval().endNanos());
  }

  /**
   * Adapts the election timeouts, records leader changes, and checks whether a local leader is
   * still in contact with a majority. On a leader, it must be called at least once per heartbeat
   * interval.
   */
  void poll(Replicator group) {
    history.poll(group);
    ElectionTimeout now = timeout();
    long nowNanos = System.nanoTime();
    checkQuorum.poll(group, now.mean(), nowNanos);
    logIfExtended(now);
    RaftServer.Division current = division.current();
    if (current == null) {
      return;
    }
    Leadership leadership = group.leadership();
    if (leadership.ready()) {
      checkQuorum
          .sinceMajorityContact(leadership.term(), nowNanos)
          .ifPresent(since -> contacts.onLeading(leadership.term(), nowNanos - since.toNanos()));
    }
    defersToOthers = !leadership.isLeader() && (log.isReplaying() || witness);
    if (current.getInfo().isLeaderReady()) {
      grace.end();
      timeout.onReplication(nowNanos);
    }
    timeout.onTerm(leadership.term(), group.commitIndex(), nowNanos);
    // A member starts with the configured timeouts, so that a new cluster or a sole voter has a
    // leader quickly. Once there has been an election, a hasty candidate could depose a leader.
    if ((leadership.term() > 0 || defersToOthers) && group.membership().voters().size() > 1) {
      FirstElection.end(current);
    }
  }

  private void onAppend(AppendEntriesRequestProto append, long nowNanos) {
    timeout.onReplication(nowNanos);
    timeout.onHeartbeat(append.getLeaderTerm(), nowNanos);
    var previous = append.getPreviousLog();
    long term = append.getLeaderTerm();
    boolean committedInTerm =
        previous.getTerm() == term && previous.getIndex() <= append.getLeaderCommit();
    if (committedInTerm) {
      grace.end();
    }
    if (term >= division.currentTerm()) {
      contacts.onAppend(term, append.getLeaderCommit(), committedInTerm, nowNanos);
    }
  }

  private void onLateMajority(Duration silence) {
    timeout.onSilence(silence, System.nanoTime());
  }

  /**
   * Returns the interceptor that measures the time between the leader's requests, and applies the
   * {@link FirstLeaderGrace}.
   */
  ServerInterceptor requests() {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        VoteFilteringCall<Q, R> replies = new VoteFilteringCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(replies, headers)) {
          @Override
          public void onMessage(Q message) {
            long nowNanos = System.nanoTime();
            if (message instanceof AppendEntriesRequestProto append) {
              onAppend(append, nowNanos);
            } else if (message instanceof RequestVoteRequestProto vote) {
              String from = vote.getServerRequest().getRequestorId().toStringUtf8();
              if (!vote.getPreVote()) {
                grace.onVoteRequest(from, vote.getCandidateTerm(), nowNanos);
              } else if (grace.deniesPreVote(from, nowNanos)) {
                replies.deny();
              }
            }
            super.onMessage(message);
          }
        };
      }
    };
  }

  private void logIfExtended(ElectionTimeout now) {
    boolean extended = now.reason() != Reason.CONFIGURED;
    if (extended != wasExtended) {
      wasExtended = extended;
      LOG.info(
          "the election timeout is now {} to {} ms ({})",
          now.min().toMillis(),
          now.max().toMillis(),
          now.reason());
    }
  }

  /** Returns the current election timeouts. */
  ElectionTimeout timeout() {
    long nowNanos = System.nanoTime();
    pauses.catchUp(nowNanos);
    return timeout.at(nowNanos);
  }

  ElectionTimeout localTimeout() {
    long nowNanos = System.nanoTime();
    pauses.catchUp(nowNanos);
    return timeout.localAt(nowNanos);
  }

  /**
   * Returns the timeouts for Ratis. They are twice as long on a witness and during a log replay, so
   * that other nodes start an election first. The first leader waits for its majority for the grace
   * period.
   */
  ElectionTimeout ratisTimeout() {
    ElectionTimeout now = timeout();
    Duration period = grace.period();
    if (!period.isZero() && leads()) {
      return new ElectionTimeout(now.min(), period, now.reason());
    }
    int factor = defersToOthers ? 2 : 1;
    Duration delay = isCampaignDeferred() && !leads() ? campaignAfter.remaining() : Duration.ZERO;
    return new ElectionTimeout(
        now.min().multipliedBy(factor).plus(delay),
        now.max().multipliedBy(factor).plus(delay),
        now.reason());
  }

  private boolean leads() {
    RaftServer.Division current = division.current();
    return current != null && current.getInfo().isLeader();
  }

  /**
   * Adds the given time, counted from now, to the election timeouts that start during it, so that
   * other nodes campaign first. This node still votes. Replaces any earlier delay.
   */
  public void deferCampaign(Duration delay) {
    campaignAfter = Deadline.after(delay);
  }

  boolean isCampaignDeferred() {
    return !campaignAfter.isPast();
  }

  /**
   * Returns whether the leader of the given term may acknowledge a write before it commits. This
   * depends on the configured timeouts, so that adapting them does not put more writes at risk.
   *
   * @param commitWait how long an entry has been waiting for a majority, which may answer
   *     heartbeats without storing anything
   */
  boolean mayAcknowledgeTentatively(long term, Duration commitWait) {
    Duration limit = settings.electionTimeout().mean();
    return commitWait.compareTo(limit) < 0
        && checkQuorum
            .sinceMajorityContact(term, System.nanoTime())
            .filter(since -> since.compareTo(limit) < 0)
            .isPresent();
  }

  /** Returns the monitor of this process's pauses. */
  public PauseMonitor pauses() {
    return pauses;
  }

  /** Returns the interceptor that records the votes this node grants. */
  VoteRecorder votes() {
    return votes;
  }

  /**
   * Returns whether this node is the leader of the given term and has lost contact with the
   * majority.
   */
  boolean isIsolated(long term) {
    return checkQuorum.isIsolatedIn(term);
  }

  public LeaderContacts contacts() {
    return contacts;
  }

  /** Returns the history of leaders, including details of the last election that this node won. */
  public LeaderHistory history() {
    return history;
  }

  /**
   * Returns the peer ID of the candidate that this node voted for in the given term, or empty if no
   * such vote is recorded.
   */
  public Optional<String> votedFor(long term) {
    return votes.votedFor(term);
  }

  /**
   * Returns the period during which this node, as leader of the given term, had no contact with the
   * majority, or null if there was none at the end of that term.
   */
  public @Nullable TimeInterval quorumLoss(long term) {
    return checkQuorum.quorumLoss(term);
  }

  void close() {
    pauses.close();
  }
}
