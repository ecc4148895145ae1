package io.quorate.server.request.read;

import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.raft.Consensus;
import java.util.concurrent.CompletableFuture;

/**
 * Handles reads and watches on a witness, which stores no data, by rejecting them with the leader's
 * address.
 */
public final class WitnessReadRejector implements ReadApi, WatchApi {
  private final Consensus consensus;

  public WitnessReadRejector(Consensus consensus) {
    this.consensus = consensus;
  }

  private <T> CompletableFuture<T> reject() {
    String name = consensus.membership().nameOf(consensus.self());
    return CompletableFuture.failedFuture(
        RequestException.notLeader(
            consensus.leaderAddress(),
            name + " is a witness and has no data; send reads to another node"));
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    return reject();
  }

  @Override
  public CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext call) {
    return reject();
  }
}
