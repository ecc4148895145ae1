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
 * Strips the client session from key-value writes, so that the server cannot distinguish a retry
 * from a new write. Also drops some responses, as a network might, so that clients retry writes
 * that were already applied.
 */
final class ForgottenSessions implements WriteApi {
  private static final Set<Operation.KindCase> KEY_OPERATIONS =
      Set.of(Operation.KindCase.PUT, Operation.KindCase.DELETE, Operation.KindCase.TRANSACTION);

  private static final int DROP_EVERY_NTH_REPLY = 50;

  private final WriteApi delegate;
  private final AtomicInteger replies = new AtomicInteger();

  ForgottenSessions(WriteApi delegate) {
    this.delegate = delegate;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor responseExecutor) {
    var replies =
        delegate.writeAll(
            writes.stream().map(this::withoutSession).toList(), context, responseExecutor);
    return IntStream.range(0, replies.size())
        .mapToObj(i ->
            isKeyWrite(writes.get(i))
                ? replies.get(i).thenApply(this::deliverOrDrop)
                : replies.get(i))
        .toList();
  }

  private static boolean isKeyWrite(WriteRequest write) {
    return KEY_OPERATIONS.contains(write.getOperation().getKindCase());
  }

  private WriteRequest withoutSession(WriteRequest write) {
    return isKeyWrite(write)
        ? write.toBuilder().clearSessionId().clearSequence().clearAcknowledged().build()
        : write;
  }

  private WriteReply deliverOrDrop(WriteReply reply) {
    if (replies.incrementAndGet() % DROP_EVERY_NTH_REPLY == 0) {
      throw RequestException.leadershipLost("the reply was lost");
    }
    return reply;
  }
}
