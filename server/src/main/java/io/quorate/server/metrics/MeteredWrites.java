package io.quorate.server.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Decorates a {@link WriteApi} with one timer for each operation and outcome. A write that the
 * state machine rejects, for example because a precondition failed, is also counted under its error
 * code.
 */
final class MeteredWrites implements WriteApi {
  private final WriteApi writes;
  private final MeterRegistry registry;
  private final Map<Operation.KindCase, OutcomeTimers> outcomes = new ConcurrentHashMap<>();

  MeteredWrites(WriteApi writes, MeterRegistry registry) {
    this.writes = writes;
    this.registry = registry;
    // Export the histograms of the most common writes before the first request.
    for (var operation :
        List.of(
            Operation.KindCase.PUT, Operation.KindCase.DELETE, Operation.KindCase.TRANSACTION)) {
      outcomes.put(operation, outcomes(operation));
    }
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> requests, RequestContext context, Executor replyExecutor) {
    long start = System.nanoTime();
    List<CompletableFuture<WriteReply>> replies = writes.writeAll(requests, context, replyExecutor);
    List<CompletableFuture<WriteReply>> timed = new ArrayList<>(replies.size());
    for (int i = 0; i < replies.size(); i++) {
      Operation.KindCase operation = requests.get(i).getOperation().getKindCase();
      timed.add(
          outcomes
              .computeIfAbsent(operation, this::outcomes)
              .time(start, replies.get(i), reply -> reply.getResult().getRejected().getCode()));
    }
    return timed;
  }

  private OutcomeTimers outcomes(Operation.KindCase operation) {
    return new OutcomeTimers(
        registry,
        "quorate.write",
        "Latency of writes received by this node",
        Tags.of("operation", operation.name().toLowerCase(Locale.ROOT)));
  }
}
