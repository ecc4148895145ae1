package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.ratis.workaround.DurableAppendInterceptor;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RoleAssignment;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an immediate election on this node when the leader has failed. Like that of a leadership
 * transfer (TimeoutNow in Raft), it skips the pre-vote, and voters grant their votes even if they
 * have not yet noticed the leader's failure.
 */
final class RatisElectionControl implements ElectionControl, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RatisElectionControl.class);

  private final RaftServer server;
  private final RaftGroupId group;
  private final Supplier<RaftServer.@Nullable Division> division;
  private final DurableAppendInterceptor appends;
  private final Consumer<String> resetChannel;
  private final BooleanSupplier eligible;
  private final ExecutorService probeExecutor =
      Executors.newThreadPerTaskExecutor(
          NodeThreads.virtual().name("quorate-peer-probe").factory());

  RatisElectionControl(
      RaftServer server,
      RaftGroupId group,
      Supplier<RaftServer.@Nullable Division> division,
      DurableAppendInterceptor appends,
      Consumer<String> resetChannel,
      BooleanSupplier eligible) {
    this.server = server;
    this.group = group;
    this.division = division;
    this.appends = appends;
    this.resetChannel = resetChannel;
    this.eligible = eligible;
  }

  @Override
  public TermIndex lastEntry() {
    RaftServer.Division current = division.get();
    var last = current == null ? null : current.getRaftLog().getLastEntryTermIndex();
    return last == null ? TermIndex.NONE : new TermIndex(last.getTerm(), last.getIndex());
  }

  @Override
  public boolean canBecomeLeader() {
    return eligible.getAsBoolean();
  }

  @Override
  public boolean start(long term) {
    RaftServer.Division current = division.get();
    return current != null
        && appends.withAppendsBlocked(() -> RoleAssignment.campaign(current, term));
  }

  /**
   * Resets the reconnect backoff for the peer and sends it a no-op request, so that the connection
   * is already established when a vote is needed.
   */
  @Override
  public void onPeerReachable(String peer) {
    try {
      probeExecutor.execute(() -> probe(peer));
    } catch (RejectedExecutionException e) {
      LOG.debug("skipping the connection probe during shutdown: {}", e.getMessage());
    }
  }

  private void probe(String peer) {
    resetChannel.accept(peer);
    try {
      var _ =
          server
              .getServerRpc()
              .requestVote(
                  RequestVoteRequestProto.newBuilder()
                      .setServerRequest(request(group, server.getId().toString(), peer))
                      .setPreVote(true)
                      .setCandidateTerm(0)
                      .setCandidateLastEntry(
                          org.apache.ratis.server.protocol.TermIndex.valueOf(0, 0).toProto())
                      .build());
    } catch (IOException | RuntimeException e) {
      LOG.debug("no connection to {} yet: {}", peer, e.toString());
    }
  }

  private static RaftRpcRequestProto.Builder request(RaftGroupId group, String from, String to) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(bytes(from))
        .setReplyId(bytes(to))
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString()))
        .setCallId(0);
  }

  private static ByteString bytes(String peer) {
    return RaftPeerId.valueOf(peer).toByteString();
  }

  @Override
  public void close() {
    probeExecutor.shutdownNow();
  }
}
