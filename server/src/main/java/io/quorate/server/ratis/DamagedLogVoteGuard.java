package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.log.VoteRestriction;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restricts voting after part of the log was lost to corruption. Until the log again reaches its
 * former end (the {@link VoteRestriction}), the node starts no election and denies its vote to
 * candidates whose logs end before that position. Thread-safe.
 */
final class DamagedLogVoteGuard implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedLogVoteGuard.class);

  private final Supplier<GroupSpec> group;
  private final Supplier<TermIndex> logEnd;

  /**
   * The position that the log may have reached before it was damaged, or null if the log is intact
   * or has caught up to that position.
   */
  private volatile @Nullable VoteRestriction floor;

  DamagedLogVoteGuard(Supplier<GroupSpec> group, Supplier<TermIndex> logEnd) {
    this.group = group;
    this.logEnd = logEnd;
  }

  /**
   * Loads any voting restriction ({@link VoteRestriction}) that log damage left on disk. Called
   * while the local Raft member is starting, before it takes a role.
   */
  synchronized void starting(RaftServer.Division started) throws IOException {

    floor =
        VoteRestriction.read(started.getRaftStorage().getStorageDir().getCurrentDir().toPath())
            .orElse(null);
  }

  /**
   * Lets this node vote and start elections normally again once it has recovered all the log
   * entries that it may have lost to corruption.
   */
  void refresh() {
    VoteRestriction pending = floor;
    if (pending != null && !pending.isAbove(logEnd.get(), group.get())) {
      lift();
    }
  }

  private synchronized void lift() {
    if (floor != null) {
      floor = null;

      LOG.info("the damaged log has been restored; this node may start elections again");
    }
  }

  /**
   * Returns a description of the corruption if the log was damaged and may still be missing entries
   * that this node had acknowledged. Returns empty otherwise.
   */
  Optional<String> damage() {
    return Optional.ofNullable(floor).map(VoteRestriction::cause);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    VoteFilteringCall<Q, R> replies = new VoteFilteringCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(replies, headers)) {
      @Override
      public void onMessage(Q message) {
        VoteRestriction pending = floor;
        if (pending != null && message instanceof RequestVoteRequestProto request) {
          var last = request.getCandidateLastEntry();
          if (pending.isAbove(new TermIndex(last.getTerm(), last.getIndex()), group.get())) {
            replies.deny();
          }
        }
        super.onMessage(message);
      }
    };
  }
}
