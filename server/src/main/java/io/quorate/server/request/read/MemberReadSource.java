package io.quorate.server.request.read;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Obtains read indexes for a member, from itself if it is the leader and otherwise from the leader.
 */
public final class MemberReadSource implements ReadSource {
  private final Consensus consensus;
  private final PeerTransport transport;
  private final LeaderReadIndex local;
  private final RemoteReadIndex remote;
  private final ReadIndexResolver resolver;
  private final Supplier<Optional<RequestException>> haltError;

  public MemberReadSource(
      Consensus consensus,
      PeerTransport transport,
      LeaderReadIndex local,
      LeaderChangeNotifier leaderChanges,
      Supplier<Optional<RequestException>> haltError,
      LongSupplier nanoTime) {
    this.haltError = haltError;
    this.consensus = consensus;
    this.transport = transport;
    this.local = local;
    this.remote = new RemoteReadIndex(consensus, transport, nanoTime);
    this.resolver = new ReadIndexResolver(this::attempt, leaderChanges::next, this::leaderAddress);
  }

  @Override
  public String groupId() {
    return consensus.groupId();
  }

  @Override
  public String nodeId() {
    return consensus.self();
  }

  @Override
  public void describe(ResponseHeader.Builder header) {
    Leadership leadership = consensus.leadership();
    header.setRole(leadership.role().label()).setTerm(leadership.term());
  }

  @Override
  public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
    Optional<RequestException> halted = haltError.get();
    return halted.isPresent()
        ? CompletableFuture.failedFuture(halted.get())
        : resolver.get(level, deadline);
  }

  /** Like {@link #readIndex}, but does not retry if no leader is available. */
  public CompletableFuture<ConfirmedReadIndex> attempt(Consistency level) {
    if (!consensus.leadership().isLeader()) {
      return remote.get(level);
    }
    return switch (level) {
      case LEASE -> local.leased();
      case BOUNDED -> local.recent();
      default -> local.confirm();
    };
  }

  @Override
  public CompletableFuture<ReadReply> forwardPage(
      String nodeId, ScanRequest request, Deadline deadline) {
    if (consensus.membership().peer(nodeId).isEmpty()) {
      return ReadSource.super.forwardPage(nodeId, request, deadline);
    }
    return transport
        .request(nodeId, PeerFrame.newBuilder().setPageRequest(request).build(), deadline)
        .thenApply(PeerFrame::getPage)
        .exceptionally(failure -> {
          throw ExceptionCauses.of(failure) instanceof RequestException rejection
              ? rejection
              : ScanCursorTable.expired(
                  "the scan's snapshot is on "
                      + consensus.membership().nameOf(nodeId)
                      + ", which does not respond");
        });
  }

  private String leaderAddress() {
    return consensus
        .membership()
        .peer(consensus.leadership().leader())
        .map(PeerAddress::grpc)
        .orElse("");
  }

  @Override
  public boolean holdsLease(long term) {
    Leadership now = consensus.leadership();
    return now.ready() && now.term() == term && local.lease().held(term).isPresent();
  }
}
