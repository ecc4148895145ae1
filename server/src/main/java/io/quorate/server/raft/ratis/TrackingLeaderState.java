package io.quorate.server.raft.ratis;

import io.quorate.server.raft.ReplicationTracker;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.CaughtUp;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Ratis' own leader state for one appender, with an ear on what its follower has acknowledged. Runs
 * on Ratis' gRPC and appender threads.
 */
final class TrackingLeaderState implements LeaderState {
  private final LeaderState delegate;
  private final ReplicationTracker tracker;
  private final ReplicationTracker.Member member;
  private final RaftServer.Division division;
  private final LongUnaryOperator held;

  TrackingLeaderState(
      LeaderState delegate,
      ReplicationTracker tracker,
      ReplicationTracker.Member member,
      RaftServer.Division division,
      LongUnaryOperator held) {
    this.held = held;
    this.delegate = delegate;
    this.tracker = tracker;
    this.member = member;
    this.division = division;
  }

  @Override
  public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
    // First: the other may commit the entry, whose answer names who holds it.
    tracker.replied(member, follower.getMatchIndex());
    delegate.onFollowerSuccessAppendEntries(follower);
  }

  /**
   * Every reply, also heartbeats; after a checkpoint was installed the match index moves without
   * the callback above.
   */
  @Override
  public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
    delegate.onAppendEntriesReply(appender, reply);
    tracker.replied(member, appender.getFollower().getMatchIndex());
  }

  @Override
  public void restart(LogAppender appender) {
    delegate.restart(appender);
  }

  @Override
  public AppendEntriesRequestProto newAppendEntriesRequestProto(
      FollowerInfo follower, List<LogEntryProto> entries, TermIndex previous, long callId) {
    AppendEntriesRequestProto request =
        delegate.newAppendEntriesRequestProto(follower, entries, previous, callId);
    long told = held.applyAsLong(request.getLeaderCommit());
    // "Initializing" keeps a node that is not a voter yet from an election timer.
    boolean initializing =
        request.getInitializing()
            || division.getRaftConf().getPeer(follower.getId(), RaftPeerRole.FOLLOWER) == null;
    return request.getInitializing() == initializing && request.getLeaderCommit() == told
        ? request
        : request.toBuilder().setInitializing(initializing).setLeaderCommit(told).build();
  }

  /** With every turn of the follower's appender, whether it answers or not. */
  @Override
  public void checkHealth(FollowerInfo follower) {
    endBootstrap(follower);
    delegate.checkHealth(follower);
  }

  void endBootstrap(FollowerInfo follower) {
    CaughtUp.mark(division, delegate, follower);
  }

  @Override
  public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
    return delegate.onFollowerTerm(follower, followerTerm);
  }

  /** Ratis would look for watchers, which we have none of, and wake all appenders. */
  @Override
  public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
    follower.updateCommitIndex(commitIndex);
  }

  @Override
  public boolean isFollowerBootstrapping(FollowerInfo follower) {
    return delegate.isFollowerBootstrapping(follower);
  }
}
