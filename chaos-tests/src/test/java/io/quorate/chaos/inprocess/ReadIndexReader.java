package io.quorate.chaos.inprocess;

import io.quorate.chaos.Await;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.internal.v1.TermReply;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.request.read.LeaderReadIndex;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Performs linearizable reads on one server with Quorate's {@link LeaderReadIndex}. The leadership
 * confirmations travel over a simulated transport, which drops them while the server is
 * partitioned.
 */
final class ReadIndexReader implements AutoCloseable {
  private final InJvmServer server;
  private final LeaderReadIndex readIndex;

  ReadIndexReader(InJvmGroup group, InJvmServer server) {
    this.server = server;
    this.readIndex =
        new LeaderReadIndex(
            new InJvmConsensus(group, server), new PartitionableTransport(group, server));
  }

  /**
   * Reads the register. The future fails if a majority does not confirm that this server is the
   * leader.
   */
  CompletableFuture<String> read() {
    return readIndex
        .handle(ReadIndexRequest.newBuilder().setConsistency(Consistency.LINEARIZABLE).build())
        .thenApplyAsync(
            point -> {
              Await.until(
                  "index " + point.getIndex() + " is applied",
                  Duration.ofSeconds(5),
                  () -> server.applied() >= point.getIndex(),
                  () -> "applied " + server.applied());
              return server.localValue();
            });
  }

  @Override
  public void close() {
    readIndex.close();
  }

  private record PartitionableTransport(InJvmGroup group, InJvmServer from)
      implements PeerTransport {
    @Override
    public CompletableFuture<PeerFrame> request(String peer, PeerFrame request, Deadline deadline) {
      if (!request.hasTermRequest()) {
        throw new IllegalArgumentException("only term requests are supported: " + request);
      }
      // During a partition the request is dropped and the caller times out, as on a real network.
      var response = new CompletableFuture<PeerFrame>();
      var _ =
          CompletableFuture.runAsync(
              () -> {
                if (!group.isPartitioned(from.id(), peer)) {
                  var term = TermReply.newBuilder().setTerm(group.server(peer).term());
                  response.complete(PeerFrame.newBuilder().setTerm(term).build());
                }
              });
      return response.orTimeout(InJvmServer.ELECTION_TIMEOUT_MIN_MS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void sendNotification(String peer, PeerFrame notification) {
      throw new UnsupportedOperationException();
    }
  }
}
