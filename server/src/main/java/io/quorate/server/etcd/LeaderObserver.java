package io.quorate.server.etcd;

import com.google.protobuf.ByteString;
import io.quorate.etcd.proto.LeaderRequest;
import io.quorate.etcd.proto.LeaderResponse;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.RpcStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Streams the leaders of an election and their values, as fast as the client accepts them. */
final class LeaderObserver implements RpcStream<LeaderRequest, LeaderResponse> {
  private final EtcdCall call;
  private final Waiter waiter;
  private final AtomicReference<@Nullable LeaderResponse> next = new AtomicReference<>();

  /** Never completes normally. Null until the request arrives. */
  private @Nullable CompletableFuture<?> task;

  // Only the waiter's thread uses these fields.
  private ByteString leaderKey = ByteString.EMPTY;
  private long leaderRevision;

  LeaderObserver(EtcdCall call, Waiter waiter) {
    this.call = call;
    this.waiter = waiter;
  }

  @Override
  public CompletableFuture<?> receive(LeaderRequest request) {
    if (task != null) {
      throw RequestException.invalid("Observe takes only one request");
    }
    task =
        waiter.start(
            request,
            () -> {
              waiter.admit();
              while (true) {
                followOneLeader(request.getName());
              }
            });
    NodeThreads.whenDone(task, (_, _) -> call.wake());
    return CompletableFuture.completedFuture(null);
  }

  private void followOneLeader(ByteString name) {
    long revision = sendCurrentLeader(name);
    var target = WatchRequest.newBuilder();
    waiter.watch(
        revision,
        List.of(
            leaderKey.isEmpty()
                ? target.setPrefix(Contender.prefix(name))
                : target.setKey(leaderKey)),
        this::endsTerm);
  }

  private long sendCurrentLeader(ByteString name) {
    ReadReply reply =
        waiter.read(ReadRequest.newBuilder().setGetRange(Contender.oldest(name)).build());
    if (reply.getGetRange().getKvsCount() == 0) {
      leaderKey = ByteString.EMPTY;
    } else {
      try (var _ = waiter.reserve(reply)) {
        send(reply.getGetRange().getKvs(0), reply.getHeader().getRevision());
      }
    }
    return reply.getHeader().getRevision();
  }

  /**
   * Sends the event if it elects a leader or proclaims a value, and tests if it deletes the leader.
   */
  private boolean endsTerm(WatchEvent event) {
    if (!leaderKey.isEmpty() && !leaderKey.equals(event.getKv().getKey())) {
      return false;
    }
    if (event.getType() != WatchEvent.Type.PUT) {
      return true;
    }
    send(event.getKv(), event.getRevision());
    return false;
  }

  private void send(KeyValue leader, long revision) {
    // After an interrupted watch, the leader is usually unchanged.
    if (!leader.getKey().equals(leaderKey) || leader.getRevision() != leaderRevision) {
      leaderKey = leader.getKey();
      leaderRevision = leader.getRevision();
      next.set(
          LeaderResponse.newBuilder()
              .setHeader(call.header(revision))
              .setKv(KvResponses.keyValue(leader))
              .build());
      call.wake();
      waiter.await(() -> next.get() == null);
    }
  }

  @Override
  public @Nullable LeaderResponse poll(int maxBytes) {
    if (task != null && task.isDone()) {
      task.join();
    }
    LeaderResponse response = next.get();
    if (response == null || response.getSerializedSize() > maxBytes) {
      return null;
    }
    next.set(null);
    waiter.signal();
    return response;
  }
}
