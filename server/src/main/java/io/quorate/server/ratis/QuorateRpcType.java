package io.quorate.server.ratis;

import io.quorate.server.api.Deadline;
import io.quorate.server.raft.ReplicationTracker;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.DuplicateAppender;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.leader.SnapshotNotice;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC transport with custom log appenders. The appenders report each follower's progress to
 * the {@link ReplicationTracker}, send heartbeats at the configured interval, and send nothing
 * while the {@link RaftFence} is raised. Ratis instantiates this class by name, so the {@link
 * RaftServerHost} is passed in the {@link Parameters}.
 */
public final class QuorateRpcType implements RpcType {
  static final String HOST = "quorate.host";

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  private static final class Factory extends GrpcFactory {
    private final RaftServerHost host;

    Factory(Parameters parameters) {
      super(parameters);
      this.host = parameters.getNonNull(HOST, RaftServerHost.class);
    }

    /**
     * Creates a log appender. Ratis calls this for every follower in every term in which this node
     * is the leader.
     */
    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower) {
      DuplicateAppender.discard(state, follower.getId());
      RaftServerHost.HostedGroup group = host.hosted(division.getMemberId().getGroupId());
      ReplicationTracker tracker = group.tracker();
      var member =
          tracker.onFollowerAdded(division.getInfo().getCurrentTerm(), follower.getId().toString());
      FollowerProgressInterceptor tracking =
          new FollowerProgressInterceptor(
              state,
              tracker,
              member,
              division,
              group.host()::cappedCommitIndex,
              () -> group.memberName().apply(follower.getId().toString()));
      // When Ratis restarts replication to an existing member, it treats the member as new and
      // still catching up. Mark the member as caught up again, so that membership changes do not
      // wait for it.
      tracking.endBootstrap(follower);
      resumeAtLastEntry(division, follower);
      Appender appender =
          new Appender(
              division,
              tracking,
              follower,
              group.settings().heartbeatInterval().toMillis(),
              group.fence(),
              () -> host.isUnreachable(follower.getId()),
              group.host()::cappedCommitIndex,
              new AppendPacer(member::isBacklogged, System::nanoTime),
              new ReplicationLimit(
                  follower.getId(),
                  division::getRaftConf,
                  division.getRaftLog()::getLastCommittedIndex,
                  voter ->
                      voter.equals(division.getId())
                          ? division.getRaftLog().getFlushIndex()
                          : tracker.matchIndex(voter.toString())));
      member.setWakeCallback(appender::notifyLogAppender);
      member.setExpediteCallback(appender::expediteCommit);
      return appender;
    }

    /**
     * Makes replication to an existing member start near the end of the leader's log, as it does
     * after an election. When Ratis 3.3.1 restarts a failed appender, it starts at index 0. If that
     * entry has been purged, the member would be told to fetch a snapshot that it does not need.
     */
    private static void resumeAtLastEntry(RaftServer.Division division, FollowerInfo follower) {
      RaftPeer member =
          division
              .getRaftConf()
              .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
      if (member != null && follower.getNextIndex() == RaftLog.LEAST_VALID_LOG_INDEX) {
        // Resend the last entry, so that the reply reports the match index.
        follower.setNextIndex(division.getRaftLog().getNextIndex() - 1);
      }
    }
  }

  static final class Appender extends GrpcLogAppender {
    private static final long MAX_PAUSE_MS = 1000;

    private final FollowerProgressInterceptor progress;
    private final long intervalMs;
    private final RaftFence fence;
    private final BooleanSupplier unreachable;
    private final LongUnaryOperator highWatermark;
    private final CommitNotificationTimer commitNotifier = new CommitNotificationTimer();
    private final AppendWindow window;
    private final AppendPacer pacer;
    private final ReplicationLimit limit;

    /** The term in which this node was elected leader. */
    private final long term;

    /**
     * Whether entries were sent since the appender thread last waited. Accessed only by that
     * thread.
     */
    private boolean entriesSent;

    /** Whether the appender thread has sent any request. */
    private boolean started;

    /** How often the appender thread has found that entries must wait since it last sent some. */
    private long blockedPolls;

    /**
     * Whether the replication thread is sleeping, or about to sleep, for so long that it must be
     * woken up to send a new commit index on time.
     */
    private volatile boolean inLongSleep = true;

    /**
     * Whether the appender waits until {@code PeerChannels} has reconnected. Each failed request
     * would cause further attempts to connect, at the expense of a new leader's first writes.
     */
    private volatile boolean awaitsConnection;

    /**
     * Whether the appender waits before it repeats a snapshot notice. Ratis would repeat it after
     * every reply, which takes CPU time from the download and from the leader's writes.
     */
    private volatile boolean awaitsSnapshot;

    /** The earliest time of the next snapshot notice. Accessed only by the appender thread. */
    private Deadline nextNotice = Deadline.after(Duration.ZERO);

    Appender(
        RaftServer.Division division,
        FollowerProgressInterceptor state,
        FollowerInfo follower,
        long intervalMs,
        RaftFence fence,
        BooleanSupplier unreachable,
        LongUnaryOperator highWatermark,
        AppendPacer pacer,
        ReplicationLimit limit) {
      super(division, state, follower);
      this.pacer = pacer;
      this.progress = state;
      this.term = division.getInfo().getCurrentTerm();
      this.highWatermark = highWatermark;
      this.intervalMs = intervalMs;
      this.fence = fence;
      this.unreachable = unreachable;
      this.window = new AppendWindow(this);
      this.limit = limit;
    }

    private boolean entriesMustWait() {
      return window.isCongested() || getFollower().getNextIndex() > limit.index();
    }

    private boolean isPaused() {
      return awaitsConnection || awaitsSnapshot || fence.isRaised();
    }

    private long pacingMs() {
      return pacer.remainingMs(() -> highWatermarkIndex() >= getFollower().getNextIndex());
    }

    private long pauseMs() {
      return Math.min(intervalMs, MAX_PAUSE_MS);
    }

    AppendWindow window() {
      return window;
    }

    @Override
    public boolean hasPendingDataRequests() {
      return !window.isEmpty();
    }

    @Override
    public boolean hasAppendEntries() {
      return super.hasAppendEntries()
          && window.admits(getFollower().getNextIndex())
          && pacingMs() == 0;
    }

    /**
     * Returns the time until the next heartbeat, based on the configured interval instead of Ratis'
     * half of the minimum election timeout. The interval counts from the sending of the last
     * heartbeat or answered append, so that the thread of an idle appender wakes up only to send.
     */
    @Override
    public long getHeartbeatWaitTimeMs() {
      if (isPaused()) {
        return pauseMs();
      }
      FollowerInfo follower = getFollower();
      long sinceAnswered = follower.getLastRespondedAppendEntriesSendTime().elapsedTimeMs();
      long sinceHeartbeat = follower.getLastHeartbeatSendTime().elapsedTimeMs();
      return intervalMs - Math.min(sinceAnswered, sinceHeartbeat);
    }

    @Override
    public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(TermIndex first) {
      progress.onSnapshotNotice(getFollower());
      nextNotice = Deadline.after(Duration.ofMillis(pauseMs()));
      return SnapshotNotice.of(getServer(), getFollowerId(), term, first);
    }

    /**
     * Accepts a follower's report that its log is shorter than it previously acknowledged, which
     * happens after it truncates a corrupt tail. Ratis would ignore that report for the rest of the
     * term (RATIS-2523).
     */
    @Override
    protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
      return replyNextIndex <= getFollower().getMatchIndex() && replyNextIndex != requestFirstIndex
          ? replyNextIndex
          : super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
    }

    @Override
    public boolean shouldSendAppendEntries() {
      return !isPaused() && super.shouldSendAppendEntries();
    }

    /**
     * Returns the next AppendEntries request, or null if there is nothing to send. Ratis also calls
     * this when the follower's commit index lags behind the leader's.
     */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(
        long callId, boolean heartbeat) throws RaftLogIOException {
      if (isPaused()) {
        return null;
      }
      // After a failure, the follower may lack earlier entries and reject these. As after an
      // election, start at the end of the log, so that a heartbeat finds the follower's position.
      boolean probe = started && !window.hasStream() && hasAppendEntries();
      if (probe) {
        getFollower().updateNextIndex(getRaftLog().getNextIndex());
      }
      AppendEntriesRequestProto request =
          nextRequest(callId, heartbeat || probe || getHeartbeatWaitTimeMs() <= 0);
      if (request != null) {
        started = true;
        window.onRequest(request);
      }
      return request;
    }

    private @Nullable AppendEntriesRequestProto nextRequest(long callId, boolean heartbeat)
        throws RaftLogIOException {
      AppendEntriesRequestProto request =
          heartbeat || (hasAppendEntries() && !entriesMustWait())
              ? super.newAppendEntriesRequest(callId, heartbeat)
              : null;
      request = request == null ? null : limit.apply(request);
      if (request != null) {
        if (isAlreadyAcknowledged(request)) {
          return null;
        }
        entriesSent = request.getEntriesCount() > 0;
        if (entriesSent) {
          pacer.onSent(request.getSerializedSize());
        }
        commitNotifier.onAppendSent(request.getLeaderCommit(), entriesSent, System.nanoTime());
        return request;
      }
      long commit = highWatermarkIndex();
      if (!canSendCommitIndex() || !commitNotifier.isDue(commit, System.nanoTime())) {
        return null;
      }
      commitNotifier.onEmptyAppendSent(commit);
      return super.newAppendEntriesRequest(callId, true);
    }

    /**
     * Returns whether the follower acknowledged entries beyond this request while the request was
     * being read from the log. Ratis 3.3.1 advances the follower's next index without the
     * appender's lock, and the appender would fail if it then sent the older entries.
     */
    private boolean isAlreadyAcknowledged(AppendEntriesRequestProto request) {
      return request.getEntriesCount() > 0
          && request.getEntriesList().getLast().getIndex() + 1 < getFollower().getNextIndex();
    }

    /**
     * Returns how long the thread that replicates to this follower may sleep, so that it wakes up
     * in time to send a new commit index. After sending entries, the thread sleeps only briefly
     * because their commit will follow soon, which saves an explicit wakeup per commit.
     *
     * <p>This override also prevents a busy loop. Ratis does not sleep while it has no connection,
     * yet it connects only when there is something to send.
     */
    @Override
    public long getWaitTimeMs() {
      // Ratis calls this method on the appender's thread, before every sleep.
      window.cancelIfStalled();
      awaitsConnection =
          !window.hasStream()
              && getFollower().getLastRpcSendTime().elapsedTimeMs() < MAX_PAUSE_MS
              && unreachable.getAsBoolean();
      awaitsSnapshot = !nextNotice.isPast() && super.shouldNotifyToInstallSnapshot() != null;
      // Set the flag before computing the sleep time, so that any later change to the commit index
      // wakes this thread.
      inLongSleep = true;
      long maxMs = getHeartbeatWaitTimeMs();
      long pacingMs = pacingMs();
      if (pacingMs > 0) {
        maxMs = Math.min(maxMs, pacingMs);
      }
      if (hasAppendEntries()) {
        // No callback reports that the entries can be sent, so poll at a growing interval.
        long pollMs = entriesMustWait() ? 1 + blockedPolls++ / 16 : 0;
        maxMs = Math.min(maxMs, Math.max(pollMs, super.getWaitTimeMs()));
      }
      if (entriesSent) {
        blockedPolls = 0;
        entriesSent = false;
        maxMs = Math.min(maxMs, commitNotifier.delayMs());
      }
      long waitMs =
          canSendCommitIndex()
              ? commitNotifier.waitMs(highWatermarkIndex(), System.nanoTime(), maxMs)
              : maxMs;
      inLongSleep = pacingMs == 0 && waitMs > CommitNotificationTimer.MAX_DELAY_MS;
      return waitMs;
    }

    /**
     * Wakes the thread that replicates to this follower, but only if there is something to send.
     * Ratis calls this method whenever an entry is appended, acknowledged or committed, and most of
     * those calls need no action. Thread-safe.
     */
    @Override
    public void notifyLogAppender() {
      // Do not read the log once this replication thread has stopped. The log may be closed, or
      // locked for a long time by an append from another leader.
      if (!isRunning()) {
        super.notifyLogAppender();
        return;
      }
      boolean hasUnsentCommit = canSendCommitIndex();
      if (hasUnsentCommit) {
        commitNotifier.onCommit(System.nanoTime());
      }
      if (shouldSendAppendEntries()
          || (hasUnsentCommit && commitNotifier.isExpedited())
          || (inLongSleep && (hasUnsentCommit || pacingMs() > 0))) {
        super.notifyLogAppender();
      }
    }

    private void expediteCommit() {
      if (isRunning()) {
        commitNotifier.expedite(highWatermarkIndex());
        notifyLogAppender();
      }
    }

    /**
     * Returns whether a new commit index can be sent to the follower now. It cannot while entries
     * are in flight, because requests sent then do not carry the commit index. Ratis also sends no
     * request if the follower already knows the index.
     */
    private boolean canSendCommitIndex() {
      return !isPaused()
          && !hasPendingDataRequests()
          && highWatermarkIndex() > getFollower().getCommitIndex()
          && pacingMs() == 0;
    }

    /**
     * Returns the highest log index that the follower may apply, which is sent to it as the commit
     * index.
     */
    private long highWatermarkIndex() {
      return highWatermark.applyAsLong(getRaftLog().getLastCommittedIndex());
    }

    /**
     * Requires a snapshot whenever the entry before the follower's next one is unknown. Ratis 3.3.1
     * appends without comparing that entry if the follower has a snapshot there, and assumes one at
     * index 0 for a follower that has reported none.
     */
    @Override
    public boolean shouldInstallSnapshot(boolean hasSnapshot) {
      long next = getFollower().getNextIndex();
      return super.shouldInstallSnapshot(hasSnapshot)
          || (next > RaftLog.LEAST_VALID_LOG_INDEX
              && next == getFollower().getSnapshotIndex() + 1
              && next < getRaftLog().getNextIndex()
              && getPrevious(next) == null);
    }

    /**
     * Returns the position of the first entry that the leader can send to a follower that needs a
     * snapshot, or null if it needs none. Ratis always names the first entry of the log, but cannot
     * send that entry without the term of its predecessor. A follower whose log ends just before it
     * would decline the snapshot and be stuck, so the second entry is named in that case.
     *
     * <p>The term is known if the durable state ends at the predecessor. A later snapshot must not
     * be required then, because the first entry may need this follower in order to be committed.
     */
    @Override
    public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
      TermIndex first = isPaused() ? null : super.shouldNotifyToInstallSnapshot();
      return first == null || first.getIndex() == 0 || getPrevious(first.getIndex()) != null
          ? first
          : TermIndex.valueOf(first.getTerm(), first.getIndex() + 1);
    }
  }
}
