package io.quorate.server.raft.ratis;

import io.quorate.server.raft.ReplicationTracker;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.CheckpointNotice;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC with our log appenders, which tell the {@link ReplicationTracker} what each follower
 * has, send heartbeats at our interval, and nothing at all while the {@link DiskFence} is up. Ratis
 * creates it by name, so the {@link RatisHost} comes in {@link Parameters}.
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
    private final RatisHost host;

    Factory(Parameters parameters) {
      super(parameters);
      this.host = parameters.getNonNull(HOST, RatisHost.class);
    }

    /** Called for every follower of every term that this node leads. */
    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower) {
      RatisHost.Hosted group = host.hosted(division.getMemberId().getGroupId());
      ReplicationTracker tracker = group.tracker();
      var member =
          tracker.followerAdded(division.getInfo().getCurrentTerm(), follower.getId().toString());
      TrackingLeaderState tracking =
          new TrackingLeaderState(state, tracker, member, division, group.host()::held);
      // A member's appender that was restarted.
      tracking.endBootstrap(follower);
      Appender appender =
          new Appender(
              division,
              tracking,
              follower,
              group.settings().heartbeatInterval().toMillis(),
              group.fence(),
              group.host()::held);
      member.wakes(appender::notifyLogAppender);
      return appender;
    }
  }

  private static final class Appender extends GrpcLogAppender {
    private final long intervalMs;
    private final DiskFence fence;
    private final LongUnaryOperator held;
    private final CommitNotifier news = new CommitNotifier();

    /** In which this node was elected. */
    private final long term;

    /** Entries were sent since the thread last waited. Only touched by that thread. */
    private boolean entriesSent;

    /** Whether the thread waits, or may be about to, for longer than news can. */
    private volatile boolean waitsLong = true;

    Appender(
        RaftServer.Division division,
        LeaderState state,
        FollowerInfo follower,
        long intervalMs,
        DiskFence fence,
        LongUnaryOperator held) {
      super(division, state, follower);
      this.term = division.getInfo().getCurrentTerm();
      this.held = held;
      this.intervalMs = intervalMs;
      this.fence = fence;
    }

    /**
     * Ratis derives half of the minimum election time-out; as there, never more often than at half
     * the interval.
     */
    @Override
    public long getHeartbeatWaitTimeMs() {
      if (fence.isUp()) {
        return intervalMs;
      }
      FollowerInfo follower = getFollower();
      long sinceResponse = follower.getLastRpcResponseTime().elapsedTimeMs();
      long sinceHeartbeat = follower.getLastHeartbeatSendTime().elapsedTimeMs();
      return Math.max(intervalMs - sinceResponse, intervalMs / 2 - sinceHeartbeat);
    }

    @Override
    public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(TermIndex first) {
      return CheckpointNotice.of(getServer(), getFollowerId(), term, first);
    }

    /**
     * Believes a follower that reports a shorter log than it has acknowledged, which it does after
     * it has removed a damaged tail. Ratis would ignore that for the rest of the term (RATIS-2523).
     */
    @Override
    protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
      return replyNextIndex <= getFollower().getMatchIndex() && replyNextIndex != requestFirstIndex
          ? replyNextIndex
          : super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
    }

    @Override
    public boolean shouldSendAppendEntries() {
      return !fence.isUp() && super.shouldSendAppendEntries();
    }

    /** Null = nothing is sent: Ratis also asks when a follower lags behind the commit index. */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(
        long callId, boolean heartbeat) throws RaftLogIOException {
      if (fence.isUp()) {
        return null;
      }
      AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
      if (request != null) {
        entriesSent = request.getEntriesCount() > 0;
        news.sent(request.getLeaderCommit(), entriesSent, System.nanoTime());
        return request;
      }
      long commit = heldIndex();
      if (!mayTell() || !news.isDue(commit, System.nanoTime())) {
        return null;
      }
      news.sentAlone(commit);
      return super.newAppendEntriesRequest(callId, true);
    }

    /**
     * Also wakes up to tell a follower of a commit. That of the entries just sent comes soon, and
     * the next ones may, too: it looks after a moment instead of being woken for each. While it has
     * no connection Ratis would not wait at all, though it begins one only to send something.
     */
    @Override
    public long getWaitTimeMs() {
      waitsLong = true; // first: what changes from here on wakes the thread
      long mostMs = hasAppendEntries() ? super.getWaitTimeMs() : getHeartbeatWaitTimeMs();
      if (entriesSent) {
        entriesSent = false;
        mostMs = Math.min(mostMs, news.patienceMs());
      }
      long waitMs = mayTell() ? news.waitMs(heldIndex(), System.nanoTime(), mostMs) : mostMs;
      waitsLong = waitMs > CommitNotifier.MOST_MS;
      return waitMs;
    }

    /**
     * Ratis wakes the thread for each entry, and again for its commit and its acknowledgement, when
     * there mostly is nothing to do. Any thread.
     */
    @Override
    public void notifyLogAppender() {
      if (!isRunning()) { // its log may be closed, or locked for long by another leader's append
        super.notifyLogAppender();
        return;
      }
      boolean untold = mayTell();
      if (untold) {
        news.notice(System.nanoTime());
      }
      if (shouldSendAppendEntries() || (untold && waitsLong)) {
        super.notifyLogAppender();
      }
    }

    /**
     * What goes out while entries are under way says nothing of the commit index. And Ratis asks
     * for no append when the follower knows of it already.
     */
    private boolean mayTell() {
      return !fence.isUp()
          && !hasPendingDataRequests()
          && heldIndex() > getFollower().getCommitIndex();
    }

    /** Up to where the follower may apply. */
    private long heldIndex() {
      return held.applyAsLong(getRaftLog().getLastCommittedIndex());
    }

    /**
     * Names one entry more than Ratis: a follower whose log ends where ours begins would answer
     * that it needs no checkpoint, and Ratis cannot append after an entry that is purged.
     */
    @Override
    public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
      TermIndex first = fence.isUp() ? null : super.shouldNotifyToInstallSnapshot();
      return first == null || first.getIndex() == 0
          ? first
          : TermIndex.valueOf(first.getTerm(), first.getIndex() + 1);
    }
  }
}
