package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.NotificationProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** A fake Raft leader that sends handcrafted requests to one member over its own connection. */
final class SimulatedLeader implements StreamObserver<AppendEntriesReplyProto>, AutoCloseable {
  static final UUID GROUP = new UUID(3, 4);

  private final BlockingQueue<AppendEntriesReplyProto> replies = new LinkedBlockingQueue<>();
  private final CompletableFuture<Throwable> streamFailure = new CompletableFuture<>();
  private final String name;
  private final long term;
  private final String member;
  private final ManagedChannel channel;
  private final StreamObserver<AppendEntriesRequestProto> stream;
  private long lastCall;
  private long commit = -1;

  SimulatedLeader(String name, long term, String member, int port) {
    this.name = name;
    this.term = term;
    this.member = member;
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    stream = RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(this);
  }

  /** Sets the commit index that this leader sends in subsequent AppendEntries requests. */
  void commit(long index) {
    commit = index;
  }

  /** Sends placeholder entries for the given inclusive range of indexes. */
  void append(long from, long to) {
    append(LongStream.rangeClosed(from, to).mapToObj(index -> placeholder(term, index)).toList());
  }

  static LogEntryProto placeholder(long term, long index) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(-1))
        .build();
  }

  /** Sends an AppendEntries request, which is a heartbeat if the list is empty. */
  void append(List<LogEntryProto> entries) {
    append(term, entries);
  }

  /** Sends entries that follow one of the given term. */
  void append(long previousTerm, List<LogEntryProto> entries) {
    var request = request().addAllEntries(entries);
    if (!entries.isEmpty() && entries.getFirst().getIndex() > 0) {
      request.setPreviousLog(
          TermIndex.valueOf(previousTerm, entries.getFirst().getIndex() - 1).toProto());
    }
    stream.onNext(request.build());
  }

  void heartbeat(TermIndex previous) {
    stream.onNext(request().setPreviousLog(previous.toProto()).build());
  }

  private AppendEntriesRequestProto.Builder request() {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(header())
        .setLeaderTerm(term)
        .setLeaderCommit(commit);
  }

  /** Makes the member close the stream of appends, so that it drops the outstanding replies. */
  void breakStream() {
    stream.onNext(AppendEntriesRequestProto.getDefaultInstance());
    streamFailure.orTimeout(20, TimeUnit.SECONDS).join();
  }

  /**
   * Sends an InstallSnapshot notification, which tells the member that it needs a snapshot because
   * the leader's log starts at the given index.
   */
  InstallSnapshotResult notifySnapshot(long first) throws Exception {
    return notifySnapshot(first, InstallSnapshotRequestProto.newBuilder());
  }

  /**
   * Sends an InstallSnapshot notification that also carries the Raft membership. {@code first} is
   * the first index in the leader's log.
   */
  InstallSnapshotResult notifySnapshot(long first, List<RaftPeer> members) throws Exception {
    var notification = InstallSnapshotRequestProto.newBuilder();
    notification
        .getLastRaftConfigurationLogEntryProtoBuilder()
        .setTerm(term)
        .setIndex(first - 1)
        .getConfigurationEntryBuilder()
        .addAllPeers(members.stream().map(RaftPeer::getRaftPeerProto).toList());
    return notifySnapshot(first, notification);
  }

  private InstallSnapshotResult notifySnapshot(
      long first, InstallSnapshotRequestProto.Builder notification) throws Exception {
    var reply = new CompletableFuture<InstallSnapshotReplyProto>();
    var requests =
        RaftServerProtocolServiceGrpc.newStub(channel)
            .installSnapshot(
                new StreamObserver<>() {
                  @Override
                  public void onNext(InstallSnapshotReplyProto value) {
                    reply.complete(value);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    reply.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(
        notification
            .setServerRequest(header())
            .setLeaderTerm(term)
            .setNotification(
                NotificationProto.newBuilder()
                    .setFirstAvailableTermIndex(TermIndex.valueOf(term, first).toProto()))
            .build());
    requests.onCompleted();
    return reply.get(20, TimeUnit.SECONDS).getResult();
  }

  /** Returns whether the member votes for this node, whose log ends at the given position. */
  boolean requestVote(long lastTerm, long lastIndex) {
    var request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(header())
            .setCandidateTerm(term)
            .setCandidateLastEntry(TermIndex.valueOf(lastTerm, lastIndex).toProto());
    return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
        .requestVote(request.build())
        .getServerReply()
        .getSuccess();
  }

  private RaftRpcRequestProto header() {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(name))
        .setReplyId(ByteString.copyFromUtf8(member))
        .setRaftGroupId(
            RaftGroupIdProto.newBuilder().setId(RaftGroupId.valueOf(GROUP).toByteString()))
        .setCallId(++lastCall)
        .build();
  }

  AppendEntriesReplyProto reply() throws InterruptedException {
    AppendEntriesReplyProto reply = replies.poll(20, TimeUnit.SECONDS);
    assertNotNull(reply, "no reply");
    return reply;
  }

  @Override
  public void onNext(AppendEntriesReplyProto reply) {
    replies.add(reply);
  }

  @Override
  public void onError(Throwable failure) {
    streamFailure.complete(failure);
  }

  @Override
  public void onCompleted() {}

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
