package io.quorate.chaos.planted;

import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Carries writes of keys out without their session, which would tell a retry from a new write. And
 * loses some replies on their way, as a network may, so that there are retries of what was done.
 */
final class ForgottenSessions implements WriteApi {
  private static final Set<Operation.KindCase> OF_KEYS =
      Set.of(Operation.KindCase.PUT, Operation.KindCase.DELETE, Operation.KindCase.TRANSACTION);

  private static final int ONE_REPLY_LOST_OF = 50;

  private final WriteApi sound;
  private final AtomicInteger replies = new AtomicInteger();

  ForgottenSessions(WriteApi sound) {
    this.sound = sound;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext call, Executor answering) {
    var replies = sound.writeAll(writes.stream().map(this::forgotten).toList(), call, answering);
    return IntStream.range(0, replies.size())
        .mapToObj(
            i ->
                isOfKeys(writes.get(i))
                    ? replies.get(i).thenApply(this::delivered)
                    : replies.get(i))
        .toList();
  }

  private static boolean isOfKeys(WriteRequest write) {
    return OF_KEYS.contains(write.getOperation().getKindCase());
  }

  private WriteRequest forgotten(WriteRequest write) {
    return isOfKeys(write)
        ? write.toBuilder().clearSessionId().clearSequence().clearAcknowledged().build()
        : write;
  }

  private WriteReply delivered(WriteReply reply) {
    if (replies.incrementAndGet() % ONE_REPLY_LOST_OF == 0) {
      throw RequestException.leadershipLost("the reply was lost");
    }
    return reply;
  }
}
