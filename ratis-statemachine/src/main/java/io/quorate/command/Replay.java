package io.quorate.command;

import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.RequestId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rolled-back requests that a transaction restores (docs/design/primary-replica.md).
 *
 * @param epoch the epoch in which the client found that none of the requests had been retried
 * @param nextChange the counter of the first change that the client has not checked
 */
public record Replay(long epoch, long nextChange, List<Request> requests) {
  private static final int MAX_REQUESTS = 256;

  public Replay {
    requests = List.copyOf(requests);
    if (requests.size() > MAX_REQUESTS) {
      throw new TooLargeException(
          "a transaction may replay at most %d requests; found %d"
              .formatted(MAX_REQUESTS, requests.size()));
    }
  }

  /**
   * A request that was applied and then rolled back.
   *
   * @param key the request's idempotency key, or null if it has a session
   * @param result the result that a retry receives, or null if it had already been discarded
   */
  public record Request(RequestId id, @Nullable IdempotencyKey key, @Nullable Result result) {
    public Request {
      if (key == null && (id.getSessionId() <= 0 || id.getSequence() <= 0)) {
        throw new InvalidCommandException(
            "a replayed request needs a session and a sequence, or an idempotency key");
      }
      if (result instanceof Result.Rejected) {
        throw new InvalidCommandException("a rejected request cannot be replayed");
      }
    }

    private static Request decode(RecordedRequest wire) {
      String key = wire.getId().getIdempotencyKey();
      return new Request(
          wire.getId(),
          key.isEmpty()
              ? null
              : new IdempotencyKey(key, KeyValueCodec.bytes(wire.getRequestHash())),
          wire.hasResult() ? ResultCodec.decode(wire.getResult()) : null);
    }

    private RecordedRequest encode() {
      var wire = RecordedRequest.newBuilder().setId(id);
      if (key != null) {
        wire.setRequestHash(KeyValueCodec.wire(key.requestHash()));
      }
      if (result != null) {
        wire.setResult(ResultCodec.encode(result));
      }
      return wire.build();
    }
  }

  static Replay decode(io.quorate.proto.v1.Replay wire) {
    return new Replay(
        wire.getEpoch(),
        wire.getNextChange(),
        wire.getRequestsList().stream().map(Request::decode).toList());
  }

  io.quorate.proto.v1.Replay encode() {
    return io.quorate.proto.v1.Replay.newBuilder()
        .setEpoch(epoch)
        .setNextChange(nextChange)
        .addAllRequests(requests.stream().map(Request::encode).toList())
        .build();
  }
}
