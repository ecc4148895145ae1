package io.quorate.server.ratis;

import io.quorate.server.raft.ReplicationTracker;
import java.util.List;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.CaughtUpMarker;
import org.apache.ratis.server.impl.CommitEventFilter;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps Ratis' leader state for one log appender, and reports the follower's acknowledgments to the
 * {@link ReplicationTracker}. Called on Ratis' gRPC and appender threads.
 */
final class FollowerProgressInterceptor implements LeaderState {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerProgressInterceptor.class);

  private final SyncDetector syncs = new SyncDetector(System::nanoTime);
  private final Supplier<Optional<String>> name;
  private final LeaderState delegate;
  private final ReplicationTracker tracker;
  private final ReplicationTracker.Member member;
  private final RaftServer.Division division;
  private final LongUnaryOperator highWatermark;

  FollowerProgressInterceptor(
      LeaderState delegate,
      ReplicationTracker tracker,
      ReplicationTracker.Member member,
      RaftServer.Division division,
      LongUnaryOperator highWatermark,
      Supplier<Optional<String>> name) {
    this.name = name;
    this.highWatermark = highWatermark;
    this.delegate = delegate;
    this.tracker = tracker;
    this.member = member;
    this.division = division;
  }

  @Override
  public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
    // Record the follower's progress before calling Ratis. That call may commit the entry and
    // trigger the response to the client, which must list this follower among the members that
    // stored the entry.
    tracker.onReply(member, follower.getMatchIndex());
    CommitEventFilter.onAcknowledged(division, delegate, follower);
  }

  /**
   * Records the follower's match index on every reply, including heartbeat replies. This is needed
   * because after a snapshot is installed, the match index advances without a call to {@link
   * #onFollowerSuccessAppendEntries}.
   */
  @Override
  public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
    ((QuorateRpcType.Appender) appender).window().onReply(reply);
    delegate.onAppendEntriesReply(appender, reply);
    tracker.onReply(member, appender.getFollower().getMatchIndex());
    if (reply.getResult() == AppendResult.NOT_LEADER) {
      return;
    }
    boolean matched = reply.getResult() == AppendResult.SUCCESS;
    syncs.onReply(reply.getNextIndex(), division.getRaftLog().getLastCommittedIndex(), matched);
    if (matched && !reply.getIsHearbeat()) {
      syncs.onAppended(reply.getNextIndex()).ifPresent(this::logPartialSync);
    }
  }

  private void logPartialSync(SyncDetector.PartialSync sync) {
    name.get()
        .ifPresent(peer ->
            LOG.info(
                "partial sync of {}: it lacks {} entries from index {}, and the log still has"
                    + " them",
                peer,
                sync.entries(),
                sync.firstIndex()));
  }

  /**
   * Logs why the follower is asked to fetch a snapshot. Ratis also offers one to every new member,
   * which declines it if the log is sufficient.
   */
  void onSnapshotNotice(FollowerInfo follower) {
    long start = division.getRaftLog().getStartIndex();
    long next = follower.getNextIndex();
    if (start > 0 && next <= start && syncs.onFullSync()) {
      name.get()
          .ifPresent(peer ->
              LOG.info(
                  "{} needs a full sync: it lacks the entries from index {}, and the log has"
                      + " been purged up to index {} (see replication.log_size and"
                      + " raft.log_retention_bytes)",
                  peer,
                  next,
                  start - 1));
    }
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
    long commitIndex = highWatermark.applyAsLong(request.getLeaderCommit());
    // The "initializing" flag of an AppendEntries request keeps a node that is not yet a voter
    // from starting its election timer.
    boolean initializing =
        request.getInitializing()
            || division.getRaftConf().getPeer(follower.getId(), RaftPeerRole.FOLLOWER) == null;
    return request.getInitializing() == initializing && request.getLeaderCommit() == commitIndex
        ? request
        : request.toBuilder().setInitializing(initializing).setLeaderCommit(commitIndex).build();
  }

  /**
   * Marks a follower that is already a member as caught up, so that membership changes do not wait
   * for it, and then runs Ratis' health check. Called on every iteration of the replication loop,
   * whether or not the follower responds.
   */
  @Override
  public void checkHealth(FollowerInfo follower) {
    endBootstrap(follower);
    delegate.checkHealth(follower);
  }

  void endBootstrap(FollowerInfo follower) {
    CaughtUpMarker.mark(division, delegate, follower);
  }

  @Override
  public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
    return delegate.onFollowerTerm(follower, followerTerm);
  }

  /**
   * Records the follower's commit index and nothing else. Ratis would also check its watch
   * requests, which Quorate does not use, and wake all appenders.
   */
  @Override
  public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
    follower.updateCommitIndex(commitIndex);
  }

  @Override
  public boolean isFollowerBootstrapping(FollowerInfo follower) {
    return delegate.isFollowerBootstrapping(follower);
  }
}
