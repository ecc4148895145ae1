package io.quorate.server.request.read;

import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Consensus;
import java.util.concurrent.CompletableFuture;

/** Of a node that has no data: refuses each read, and names the leader. */
public final class WitnessReads implements ReadApi {
  private final Consensus replicator;

  public WitnessReads(Consensus replicator) {
    this.replicator = replicator;
  }

  private <T> CompletableFuture<T> refuse() {
    String name = replicator.membership().nameOf(replicator.self());
    return CompletableFuture.failedFuture(
        RequestException.notLeader(
            replicator.leaderAddress(), name + " is a witness and has no data: ask another node"));
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    return refuse();
  }

  @Override
  public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call) {
    return refuse();
  }
}
