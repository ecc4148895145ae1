package io.quorate.server.ratis;

import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.state.SnapshotTransfer;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the full sync that a leader's snapshot notice starts. Once the snapshot is downloaded,
 * {@link RaftMemberSupervisor} stops the member, installs the snapshot and starts the member again,
 * so that a full sync ends in the same way as one that a crash interrupts. Thread-safe.
 *
 * <p>Ratis 3.3.1 only rejects entries in the meantime. Its own installation would keep a log that
 * conflicts with the snapshot, and would answer vote requests after it has purged the log but
 * before it has loaded the snapshot.
 *
 * <p>Tested by {@code PendingSnapshotTest}.
 */
final class MemberFullSync implements ServerInterceptor {
  private final SnapshotTransfer snapshots;
  private final LongSupplier currentTerm;

  private volatile @Nullable Download download;
  private volatile Optional<PeerAddress> lastSender = Optional.empty();

  /** A download, and the first log index in the notice that started it. */
  private record Download(long firstIndex, Future<?> result) {}

  MemberFullSync(SnapshotTransfer snapshots, LongSupplier currentTerm) {
    this.snapshots = snapshots;
    this.currentTerm = currentTerm;
  }

  /** Downloads a snapshot that a log with the given first index continues. */
  CompletableFuture<?> start(Supplier<PeerAddress> leader, long firstIndex) {
    CompletableFuture<?> result = snapshots.fetch(leader, firstIndex - 1);
    download = new Download(firstIndex, result);
    return result;
  }

  /**
   * Returns the address that a leader gave in the last notice. The member knows no other if that
   * leader has joined since the end of the member's log.
   */
  Optional<PeerAddress> addressOf(String leader) {
    return lastSender.filter(sender -> sender.id().equals(leader));
  }

  /** Returns whether a snapshot is being downloaded or is waiting to be installed. */
  boolean isRunning() {
    return running().isPresent();
  }

  /** Returns whether the current download has had a failed attempt. */
  boolean isRetrying() {
    return isRunning() && snapshots.isRetrying();
  }

  boolean isDownloaded() {
    Download current = download;
    return current != null && current.result.state() == Future.State.SUCCESS;
  }

  private Optional<Download> running() {
    return Optional.ofNullable(download).filter(it -> it.result.state() != Future.State.FAILED);
  }

  /** Ends the full sync, and installs any downloaded snapshot. The state must be closed. */
  void install() throws IOException {
    download = null;
    snapshots.installStaged();
  }

  // The cast is safe, because a rewritten message has the same type as the original.
  @Override
  @SuppressWarnings("unchecked")
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall<Q, R> correctingCall =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply ? (R) corrected(reply) : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(correctingCall, headers)) {
      @Override
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof InstallSnapshotRequestProto notice ? (Q) onNotice(notice) : message);
      }
    };
  }

  /** Returns the notice that Ratis is to see. */
  private InstallSnapshotRequestProto onNotice(InstallSnapshotRequestProto notice) {
    if (notice.getLeaderTerm() >= currentTerm.getAsLong()) {
      lastSender =
          notice
              .getLastRaftConfigurationLogEntryProto()
              .getConfigurationEntry()
              .getPeersList()
              .stream()
              .filter(peer -> peer.getId().equals(notice.getServerRequest().getRequestorId()))
              .findAny()
              .map(peer -> RaftPeerConverter.address(ProtoUtils.toRaftPeer(peer), Map.of()));
    }
    // Ratis would report the sender's configuration as committed, even for an earlier term.
    var corrected = notice.toBuilder().clearLastRaftConfigurationLogEntryProto();
    // A later leader's log may start earlier, which would fail an assertion in Ratis.
    var first = corrected.getNotificationBuilder().getFirstAvailableTermIndexBuilder();
    running().ifPresent(it -> first.setIndex(Math.max(first.getIndex(), it.firstIndex)));
    return corrected.build();
  }

  /** Hides uncommitted entries, because the leader would send entries that follow them in vain. */
  private AppendEntriesReplyProto corrected(AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendResult.INCONSISTENCY && isRunning()
        ? reply.toBuilder()
            .setNextIndex(Math.min(reply.getNextIndex(), reply.getFollowerCommit() + 1))
            .build()
        : reply;
  }
}
