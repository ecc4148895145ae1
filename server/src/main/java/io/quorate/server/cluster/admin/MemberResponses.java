package io.quorate.server.cluster.admin;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.server.api.Deadline;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The responses of the other members to one request.
 *
 * @param missing the sorted names of the members that failed or did not respond in time
 */
public record MemberResponses(List<PeerFrame> frames, List<String> missing) {
  public static final MemberResponses NONE = new MemberResponses(List.of(), List.of());

  /** How long a member has to respond before it is reported as missing. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** Sends a request to all other members. Never blocks, and the result never fails. */
  public static CompletableFuture<MemberResponses> collect(
      Replicator replicator, PeerTransport peers, PeerFrame request, Deadline deadline) {
    Deadline limit =
        Deadline.after(Collections.min(List.of(TIMEOUT, deadline.remaining().dividedBy(2))));
    List<PeerFrame> frames = new CopyOnWriteArrayList<>();
    List<String> missing = new CopyOnWriteArrayList<>();
    List<CompletableFuture<Boolean>> responses = new ArrayList<>();
    for (PeerAddress peer : replicator.membership().peers()) {
      if (!peer.id().equals(replicator.self())) {
        responses.add(
            peers
                .request(peer.id(), request, limit)
                .thenApply(frames::add)
                .exceptionally(_ -> missing.add(peer.name())));
      }
    }
    return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> new MemberResponses(frames, missing.stream().sorted().toList()));
  }

  /** Returns this node's own result, followed by those of the other members. */
  <T> List<T> after(T own, Function<PeerFrame, T> field) {
    return Stream.concat(Stream.of(own), frames.stream().map(field)).toList();
  }
}
