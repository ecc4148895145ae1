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
 * Writes with a timer per operation and outcome. What the state refuses, as for a precondition,
 * counts under its code, too.
 */
final class MeteredWrites implements WriteApi {
  private final WriteApi writes;
  private final MeterRegistry registry;
  private final Map<Operation.KindCase, OutcomeTimers> outcomes = new ConcurrentHashMap<>();

  MeteredWrites(WriteApi writes, MeterRegistry registry) {
    this.writes = writes;
    this.registry = registry;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> requests, RequestContext call, Executor answering) {
    long start = System.nanoTime();
    List<CompletableFuture<WriteReply>> replies = writes.writeAll(requests, call, answering);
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
        "Writes received by this node, until their answer",
        Tags.of("operation", operation.name().toLowerCase(Locale.ROOT)));
  }
}
